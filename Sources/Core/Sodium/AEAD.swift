import CSodium

/// XChaCha20-Poly1305 under one key. Its nonces are long enough to be drawn at random.
package struct AEAD: Sendable {
  package static let nonceSize: Int = 24
  package static let tagSize: Int = 16

  private let key: [UInt8]

  package init(key: Digest) { self.key = key.bytes }

  /// A message, encrypted, and a tag over it and the header; nil when the nonce has another size.
  package func seal(_ message: [UInt8], header: [UInt8], nonce: [UInt8]) -> [UInt8]? {
    guard nonce.count == Self.nonceSize else { return nil }
    var sealed = [UInt8](repeating: 0, count: message.count + Self.tagSize)
    let (length, headerLength): (UInt64, UInt64) = (UInt64(message.count), UInt64(header.count))
    crypto_aead_xchacha20poly1305_ietf_encrypt(&sealed, nil, message, length, header, headerLength, nil, nonce, key)
    return sealed
  }

  /// The message; nil when the tag does not hold.
  package func open(_ sealed: [UInt8], header: [UInt8], nonce: [UInt8]) -> [UInt8]? {
    guard nonce.count == Self.nonceSize, sealed.count >= Self.tagSize else { return nil }
    var message = [UInt8](repeating: 0, count: sealed.count - Self.tagSize)
    let (length, headerLength): (UInt64, UInt64) = (UInt64(sealed.count), UInt64(header.count))
    let result: Int32 =
      crypto_aead_xchacha20poly1305_ietf_decrypt(&message, nil, nil, sealed, length, header, headerLength, nonce, key)
    return result == 0 ? message : nil
  }
}
