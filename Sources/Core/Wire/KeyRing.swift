// The shared secrets of a cluster: one signs, any of them is believed. With two, a key can be changed on one host after
// the other and no heartbeat is refused on the way: add the new key everywhere, move it to the front everywhere,
// remove the old one everywhere.

import Base
import Heartbeats
import Sodium

/// Shared keys, ready to sign and verify with HMAC-SHA256 (RFC 2104, RFC 6234).
package struct KeyRing: Sendable {
  private struct Entry: Sendable {
    let id: UInt8
    let hmac: HMAC
    /// Under a key of its own, derived from the secret.
    let listCipher: AEAD
  }

  private let entries: [Entry]
  /// The position of the key that signs.
  private var signer: Int = 0
  /// The keys as peers are told of them, in the order of the key file.
  package let tags: [KeyTag]

  /// The number of bytes in a MAC.
  package static let macSize: Int = Digest.size

  /// A ring of keys, the signing one first; nil when there is none or two share an id.
  package init?(_ keys: [SharedKey]) {
    guard !keys.isEmpty, Set(keys.map(\.id)).count == keys.count else { return nil }
    entries = keys.map { (key: SharedKey) in
      let hmac = HMAC(key: key.secret)
      // No heartbeat begins like this, so no MAC on the wire is that key.
      let derived: Digest = Array("baton connection list 1".utf8).withUnsafeBytes(hmac.code(for:))
      return Entry(id: key.id, hmac: hmac, listCipher: AEAD(key: derived))
    }
    tags = entries.map { (entry: Entry) in
      let code: Digest = Array("baton key check 1".utf8).withUnsafeBytes(entry.hmac.code(for:))
      return KeyTag(id: entry.id, check: code.bytes.prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
    }
  }

  /// The id of the key that signs.
  package var signingID: UInt8 { entries[signer].id }

  /// The same ring, signing with one of its keys.
  func signing(with key: KeyTag) -> KeyRing {
    var ring: KeyRing = self
    ring.signer = tags.firstIndex(of: key) ?? signer
    return ring
  }

  /// The MAC of a message under the signing key.
  package func sign(_ message: UnsafeRawBufferPointer) -> [UInt8] { entries[signer].hmac.code(for: message).bytes }

  /// Whether a MAC is that of the message under the key with this id; compared in constant time.
  func verify(_ mac: UnsafeRawBufferPointer, of message: UnsafeRawBufferPointer, keyID: UInt8) -> Bool {
    entries.first { $0.id == keyID }?.hmac.code(for: message).matches(mac) ?? false
  }

  /// What encrypts connection lists under the key with this id.
  func listCipher(_ keyID: UInt8) -> AEAD? { entries.first { $0.id == keyID }?.listCipher }

  /// Whether there is a key with this id.
  func knows(_ keyID: UInt8) -> Bool { entries.contains { $0.id == keyID } }
}
