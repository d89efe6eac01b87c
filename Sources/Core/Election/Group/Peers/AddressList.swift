import Base
import Heartbeats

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
