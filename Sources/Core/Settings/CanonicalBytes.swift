// Values as bytes that depend on the values alone: not on the compiler, the machine, or the order in which something is
// listed that has no order. Numbers have a fixed width, and lists and texts stand behind their length, so that no two
// different values give the same bytes.

import Base

/// Something that there is exactly one way to write.
protocol Canonical {
  func write(to bytes: inout CanonicalBytes)
}

/// Bytes that are written value by value.
struct CanonicalBytes {
  private(set) var bytes: [UInt8] = []

  mutating func append(_ byte: UInt8) { bytes.append(byte) }

  /// Writes values one behind the other.
  mutating func write(_ values: any Canonical...) {
    for value in values { value.write(to: &self) }
  }

  /// Writes a case of an enum: its number, which never changes, and what it carries.
  mutating func write(case number: UInt8, _ values: any Canonical...) {
    append(number)
    for value in values { value.write(to: &self) }
  }
}

/// Several values as one.
struct Fields: Canonical {
  private let values: [any Canonical]

  init(_ values: any Canonical...) { self.values = values }

  func write(to bytes: inout CanonicalBytes) {
    for value in values { value.write(to: &bytes) }
  }
}

/// A setting that older releases do not have. Where it is not used it writes nothing, so that old and new agree.
struct OptionalField: Canonical {
  private let name: String
  private let value: any Canonical
  private let isUsed: Bool

  init(_ name: String, _ value: any Canonical, isUsed: Bool) {
    (self.name, self.value, self.isUsed) = (name, value, isUsed)
  }

  func write(to bytes: inout CanonicalBytes) {
    if isUsed { bytes.write(name, value) }
  }
}

/// Values in no order.
struct Unordered: Canonical {
  private let values: [any Canonical]

  init(_ values: [any Canonical]) { self.values = values }

  func write(to bytes: inout CanonicalBytes) {
    let parts = values.map { value in
      var part = CanonicalBytes()
      value.write(to: &part)
      return part.bytes
    }
    bytes.write(parts.sorted { $0.lexicographicallyPrecedes($1) })
  }
}

// MARK: Plain values

extension UInt8: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.append(self) }
}

extension Int: Canonical {
  /// Eight bytes, the most significant first.
  func write(to bytes: inout CanonicalBytes) {
    for shift in stride(from: 56, through: 0, by: -8) { bytes.append(UInt8(truncatingIfNeeded: self >> shift)) }
  }
}

extension Bool: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.append(self ? 1 : 0) }
}

extension String: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(Array(utf8)) }
}

extension Duration: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(Int(nanoseconds)) }
}

extension Optional: Canonical where Wrapped: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case nil: bytes.write(case: 0)
    case let value?: bytes.write(case: 1, value)
    }
  }
}

extension Array: Canonical where Element: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    bytes.write(count)
    for element in self { element.write(to: &bytes) }
  }
}

extension ClosedRange: Canonical where Bound: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(lowerBound, upperBound) }
}

extension IPAddress: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(self.bytes) }
}

extension Endpoint: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(address, Int(port)) }
}

extension VirtualAddress: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(address, prefixLength, interface) }
}
