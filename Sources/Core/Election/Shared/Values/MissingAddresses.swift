// A node serves only the VIPs that its own configuration names, so a move to a node with another file may lose some.
// Nodes whose configurations differ report their addresses, and the comparison is made here.

import Base

/// The VIPs that one node has in a group and another node lacks.
package struct MissingAddresses: Hashable, Codable, Sendable, CustomStringConvertible {
  /// Empty where two lists are only known to differ.
  package let named: AddressSpans

  private static let mostShown: Int = 4

  package init(named: AddressSpans) { self.named = named }

  /// What follows "lacks": `10.0.0.5, 10.0.0.8-10.0.0.9`.
  package var description: String {
    guard !named.isEmpty else { return "some VIPs or has additional ones" }
    let shown: [String] = named.spans.prefix(Self.mostShown).map {
      $0.lowerBound == $0.upperBound ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)"
    }
    return shown.joined(separator: ", ") + (named.spans.count > shown.count ? " and more" : "")
  }

  /// Why a group is not moved to the node that lacks them, and the way out.
  package func refusal(toMove group: String, to node: String) -> String {
    "\(group) cannot move to \(node), whose configuration lacks \(self); use the same configuration on all nodes"
  }
}

/// What is known of the VIPs that one node has in a group.
struct AddressList {
  private let spans: AddressSpans
  private let isExact: Bool
  /// Of a list that has too many spans for a heartbeat; 0.1.0 sends none.
  let digest: UInt64?

  /// This node's own.
  init(_ addresses: [VirtualAddress]) {
    spans = AddressSpans(of: addresses.map(\.address), most: .max)
    isExact = true
    digest = spans.mayBeWidened ? fnv1a(spans.spans.flatMap { $0.lowerBound.bytes + $0.upperBound.bytes }) : nil
  }

  /// A peer's; nil when it names none, as with the same configuration.
  init?(_ record: GroupRecord?) {
    guard let record, !record.addresses.isEmpty, !record.hasStandIns else { return nil }
    (spans, isExact, digest) = (record.addresses, !record.addresses.mayBeWidened, record.addressDigest)
  }

  /// What another node lacks of these; nil when it lacks nothing, as far as can be known.
  func missing(in other: AddressList) -> MissingAddresses? {
    let named: AddressSpans = certain.subtracting(other.spans)
    guard named.isEmpty else { return MissingAddresses(named: named) }
    if other.isExact, isExact || spans.subtracting(other.spans).isEmpty { return nil }
    guard isComparable, other.isComparable, digest != other.digest else { return nil }
    return MissingAddresses(named: AddressSpans())
  }

  private var isComparable: Bool { isExact || digest != nil }

  /// The addresses that are there for certain: of a widened span, both ends.
  private var certain: AddressSpans {
    isExact ? spans : AddressSpans(of: spans.spans.flatMap { [$0.lowerBound, $0.upperBound] }, most: .max)
  }
}
