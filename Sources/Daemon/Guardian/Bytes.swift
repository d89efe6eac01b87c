// The small change of the message format: numbers, flags, texts and addresses, written and read.

import Base
import Supervision

extension [UInt8] {
  mutating func append(number: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: number) { append(contentsOf: $0) }
  }

  /// A text of at most 65,535 bytes; what is longer is cut.
  mutating func append(text: String) {
    let bytes = text.utf8.prefix(Int(UInt16.max))
    append(number: UInt16(bytes.count))
    append(contentsOf: bytes)
  }

  mutating func append(_ address: IPAddress) {
    append(address.family.rawValue)
    append(number: address.number)
  }

  mutating func append(_ end: End) {
    switch end {
    case .status(let status):
      append(1)
      append(number: status)
    case .signal(let signal):
      append(2)
      append(number: signal)
    case .silence(let span):
      append(3)
      append(number: span.nanoseconds)
    case .unknown: append(4)
    case .notStarted(let cause):
      append(5)
      append(text: cause)
    }
  }
}

/// Reads fields one after the other; nil from a field that does not fit or makes no sense.
extension ArraySlice<UInt8> {
  mutating func takeFlag() -> Bool? {
    popFirst().flatMap { $0 <= 1 ? $0 == 1 : nil }
  }

  mutating func takeText() -> String? {
    guard let length = take(hostOrder: UInt16.self), let bytes = take(Int(length)) else { return nil }
    return String(validating: bytes, as: UTF8.self)
  }

  mutating func takeAddress() -> IPAddress? {
    guard let family = popFirst().flatMap(IPAddress.Family.init), let number = take(hostOrder: UInt128.self) else {
      return nil
    }
    switch family {
    case .v4: return UInt32(exactly: number).map(IPAddress.init(v4:))
    case .v6: return IPAddress(v6: number)
    }
  }

  mutating func takeEnd() -> End? {
    switch popFirst() {
    case 1: take(hostOrder: Int32.self).map(End.status)
    case 2: take(hostOrder: Int32.self).map(End.signal)
    case 3: take(hostOrder: Int64.self).map { .silence(.nanoseconds($0)) }
    case 4: .unknown
    case 5: takeText().map(End.notStarted)
    default: nil
    }
  }
}
