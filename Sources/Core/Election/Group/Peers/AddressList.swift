import Base
import Heartbeats

/// The VIPs that one node has in a group, as far as they are known.
struct AddressList {
  private let spans: AddressSpans
  private let isExact: Bool
  /// A hash of the exact addresses, for a list with too many ranges for a heartbeat.
  let digest: UInt64?

  /// Creates the exact list of this node's own VIPs.
  init(_ addresses: [VirtualAddress]) {
    spans = AddressSpans(of: addresses.map(\.address), most: .max)
    isExact = true
    digest = spans.mayBeWidened ? fnv1a(spans.spans.flatMap { $0.lowerBound.bytes + $0.upperBound.bytes }) : nil
  }

  /// Creates the list from a peer's record. Nil if the record has no VIPs, as when both configurations are the same.
  init?(_ record: GroupRecord?) {
    guard let record, !record.addresses.isEmpty, !record.hasStandIns else { return nil }
    (spans, isExact, digest) = (record.addresses, !record.addresses.mayBeWidened, record.addressDigest)
  }

  /// Returns the VIPs of this list that `other` lacks; nil if it lacks none, as far as can be known.
  func missing(in other: AddressList) -> MissingAddresses? {
    let named: AddressSpans = certain.subtracting(other.spans)
    guard named.isEmpty else { return MissingAddresses(named: named) }
    if other.isExact, isExact || spans.subtracting(other.spans).isEmpty { return nil }
    guard isComparable, other.isComparable, digest != other.digest else { return nil }
    return MissingAddresses(named: AddressSpans())
  }

  private var isComparable: Bool { isExact || digest != nil }

  /// The addresses that are certainly in the list. Where ranges were merged to fit a heartbeat, only their ends are.
  private var certain: AddressSpans {
    isExact ? spans : AddressSpans(of: spans.spans.flatMap { [$0.lowerBound, $0.upperBound] }, most: .max)
  }
}
