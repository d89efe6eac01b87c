// Nothing in this target calls `sodium_init`. That chooses among implementations, of which the portable ones do, and
// opens the source of randomness, which a pure target must not.

import CSodium

/// The 32 bytes of a SHA-256 hash or HMAC. They are compared in the same time, however alike they are.
package struct Digest: Sendable, Equatable {
  package static let size: Int = 32

  package let bytes: [UInt8]

  /// - Parameter fill: Writes all bytes.
  init(filledBy fill: (UnsafeMutablePointer<UInt8>) -> Void) {
    bytes = [UInt8](unsafeUninitializedCapacity: Self.size) { buffer, count in
      guard let start = buffer.baseAddress else { return }
      fill(start)
      count = Self.size
    }
  }

  /// The SHA-256 hash (RFC 6234) of a text in UTF-8.
  package init(sha256 text: String) {
    let message: [UInt8] = Array(text.utf8)
    self.init { crypto_hash_sha256($0, message, UInt64(message.count)) }
  }

  /// Whether these bytes are the digest.
  package func matches(_ other: UnsafeRawBufferPointer) -> Bool {
    guard other.count == bytes.count, let start = other.baseAddress else { return false }
    return sodium_memcmp(bytes, start, bytes.count) == 0
  }

  package static func == (left: Digest, right: Digest) -> Bool { right.bytes.withUnsafeBytes(left.matches) }
}
