// Names on the wire: a 32-bit hash instead of a string, so that a record has a fixed size and nodes may list
// things in any order. The configuration refuses two names whose hashes collide.

/// The wire identity of a node or group: FNV-1a of its name, never 0.
public struct WireID: Hashable, Comparable, Sendable, CustomStringConvertible, Codable {
  /// The number that goes onto the wire; 0 stands for none.
  public let rawValue: UInt32

  public init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  /// The identity that belongs to a name.
  public init(name: String) {
    let hash = fnv1a(name.utf8)
    let folded = UInt32(truncatingIfNeeded: hash ^ hash >> 32)
    rawValue = folded == 0 ? 1 : folded
  }

  public static var none: WireID { WireID(rawValue: 0) }

  public static func < (a: WireID, b: WireID) -> Bool { a.rawValue < b.rawValue }

  public var description: String { String(rawValue, radix: 16) }
}

/// The 64-bit FNV-1a hash (RFC 9923, section 2): stable across builds and hosts, unlike `Hasher`. Not a MAC.
package func fnv1a(_ bytes: some Sequence<UInt8>) -> UInt64 {
  // Other targets call this unspecialised, where each byte of a sequence costs several calls.
  bytes.withContiguousStorageIfAvailable(fnv1a(buffer:)) ?? Array(bytes).withUnsafeBufferPointer(fnv1a(buffer:))
}

private func fnv1a(buffer bytes: UnsafeBufferPointer<UInt8>) -> UInt64 {
  var hash: UInt64 = 0xcbf2_9ce4_8422_2325
  for byte in bytes {
    hash ^= UInt64(byte)
    hash &*= 0x0000_0100_0000_01b3
  }
  return hash
}
