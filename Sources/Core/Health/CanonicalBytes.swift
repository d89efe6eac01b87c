// The encoding behind the configuration's fingerprint. It does not depend on the compiler or the machine. Numbers have a
// fixed width, and lists and strings are prefixed with their length, so different values never give the same bytes.

import Base

/// A value with exactly one encoding.
package protocol Canonical {
  func write(to bytes: inout CanonicalBytes)
}

/// Bytes that are written value by value.
package struct CanonicalBytes {
  package private(set) var bytes: [UInt8] = []

  package init() {}

  package mutating func append(_ byte: UInt8) { bytes.append(byte) }

  /// Writes values in order.
  package mutating func write(_ values: any Canonical...) {
    for value in values { value.write(to: &self) }
  }

  /// Writes a case of an enum: its number, which never changes, and what it carries.
  package mutating func write(case number: UInt8, _ values: any Canonical...) {
    append(number)
    for value in values { value.write(to: &self) }
  }
}

/// Several values as one.
package struct Fields: Canonical {
  private let values: [any Canonical]

  package init(_ values: any Canonical...) { self.values = values }

  package func write(to bytes: inout CanonicalBytes) {
    for value in values { value.write(to: &bytes) }
  }
}

/// A setting that older releases lack. It writes nothing if unused, so that old and new fingerprints agree.
package struct OptionalField: Canonical {
  private let name: String
  private let value: any Canonical
  private let isUsed: Bool

  package init(_ name: String, _ value: any Canonical, isUsed: Bool) {
    self.name = name
    self.value = value
    self.isUsed = isUsed
  }

  package func write(to bytes: inout CanonicalBytes) {
    if isUsed { bytes.write(name, value) }
  }
}

/// Values whose order does not matter.
package struct Unordered: Canonical {
  private let values: [any Canonical]

  package init(_ values: [any Canonical]) { self.values = values }

  package func write(to bytes: inout CanonicalBytes) {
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
  package func write(to bytes: inout CanonicalBytes) { bytes.append(self) }
}

extension Int: Canonical {
  /// Eight bytes, the most significant first.
  package func write(to bytes: inout CanonicalBytes) {
    for shift in stride(from: 56, through: 0, by: -8) { bytes.append(UInt8(truncatingIfNeeded: self >> shift)) }
  }
}

extension Bool: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.append(self ? 1 : 0) }
}

extension String: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(Array(utf8)) }
}

extension Duration: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(Int(nanoseconds)) }
}

extension Optional: Canonical where Wrapped: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case nil: bytes.write(case: 0)
    case let value?: bytes.write(case: 1, value)
    }
  }
}

extension Array: Canonical where Element: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    bytes.write(count)
    for element in self { element.write(to: &bytes) }
  }
}

extension ClosedRange: Canonical where Bound: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(lowerBound, upperBound) }
}

extension IPAddress: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(self.bytes) }
}

extension Endpoint: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(address, Int(port)) }
}

extension VirtualAddress: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(address, prefixLength, interface) }
}
