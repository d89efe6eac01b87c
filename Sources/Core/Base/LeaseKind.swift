// The two leases under which a host answers for a VIP. They work alike, and differ in what renews them and what they
// cover.

package enum LeaseKind: Hashable, Sendable, CaseIterable {
  /// Covers every VIP of the node. Sending a heartbeat renews it.
  case node
  /// Needed in addition by the VIPs of groups with `safety: quorum`. The answers of a majority renew it.
  case quorum
}

/// One value for each kind of lease. Not a dictionary, since it is used with every heartbeat.
package struct PerLease<Value> {
  package var node: Value
  package var quorum: Value

  package init(_ value: Value) { (node, quorum) = (value, value) }

  package subscript(kind: LeaseKind) -> Value {
    get { kind == .node ? node : quorum }
    set { if kind == .node { node = newValue } else { quorum = newValue } }
  }
}

extension PerLease: Equatable where Value: Equatable {}
extension PerLease: Hashable where Value: Hashable {}
extension PerLease: Codable where Value: Codable {}
extension PerLease: Sendable where Value: Sendable {}
