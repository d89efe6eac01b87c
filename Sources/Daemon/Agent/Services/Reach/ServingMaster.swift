// The master whose VIPs a standby checks.

import Base
import Election
import Heartbeats
import Settings

/// Another host that should answer for a group's VIPs now.
struct ServingMaster {
  /// The node's index; nil for a VRRP router outside the cluster.
  let node: Int?
  private let id: WireID
  private let term: UInt64
  private let status: GroupStatus
  /// The master's addresses that this node knows without asking.
  private let addresses: [IPAddress]

  /// Returns nil unless this node is a standby. A master that reports a gap itself needs no check.
  init?(of group: WireID, _ driver: NodeDriver) {
    guard !driver.holds(group), let status = driver.status(of: group), status.state == .backup || status.state == .fault
    else { return nil }
    self.status = status
    let node: Int? = status.records.firstIndex { $0?.state == .master }
    self.node = node
    if let node, let record = status.records[node] {
      guard !record.isFenced, record.lacking == 0 else { return nil }
      let settings: NodeSettings = driver.settings.nodes[node]
      (id, term, addresses) = (WireID(name: settings.name), record.term, settings.boundAddresses)
    } else {
      guard let router = status.router else { return nil }
      (id, term, addresses) = (WireID.none, 0, [router])
    }
  }

  /// Since when this node has been in its state.
  var standbySince: Instant { status.since }

  /// Whether the master has yet to add or announce its VIPs.
  var isArriving: Bool { node.flatMap { status.records[$0] }?.isArriving == true }

  /// Returns nil for a VIP that the master's configuration lacks, or that it may not have added yet.
  func subject(_ vip: VirtualAddress, of group: WireID) -> ReachSubject? {
    guard !isArriving, !status.unserved.contains(vip.address) else { return nil }
    return ReachSubject(group: group, vip: vip, master: id, term: term)
  }

  /// The own address of a master that cannot be asked for it. A router might answer for one of another subnet.
  func knownAddress(beside vip: VirtualAddress) -> IPAddress? { addresses.first { vip.sharesSubnet(with: $0) } }
}
