import CSodium

/// HMAC-SHA256 (RFC 2104) under one key.
package struct HMAC: Sendable {
  /// With the key already taken in: a copy of it saves two hash blocks for each message.
  private let keyed: crypto_auth_hmacsha256_state

  package init(key: [UInt8]) {
    var state = crypto_auth_hmacsha256_state()
    crypto_auth_hmacsha256_init(&state, key, key.count)
    keyed = state
  }

  /// The authentication code of a message.
  package func code(for message: UnsafeRawBufferPointer) -> Digest {
    var state: crypto_auth_hmacsha256_state = keyed
    if let start = message.baseAddress {
      crypto_auth_hmacsha256_update(&state, start.assumingMemoryBound(to: UInt8.self), UInt64(message.count))
    }
    return Digest { crypto_auth_hmacsha256_final(&state, $0) }
  }
}
