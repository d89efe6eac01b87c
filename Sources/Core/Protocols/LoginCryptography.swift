/// The primitives that logins to databases are made of. They are handed in, since their library is not pure.
package protocol LoginCryptography {
  func md5(_ message: [UInt8]) -> [UInt8]
  func sha1(_ message: [UInt8]) -> [UInt8]
  func sha256(_ message: [UInt8]) -> [UInt8]
  func hmacSHA256(_ message: [UInt8], key: [UInt8]) -> [UInt8]
  /// PBKDF2 with HMAC-SHA256 (RFC 8018): 32 bytes.
  func saltedPassword(_ password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8]
  /// RSA-OAEP with SHA-1 (RFC 8017); nil when the key is none, or the message too long for it.
  func encrypted(_ message: [UInt8], forPEM key: [UInt8]) -> [UInt8]?
  func base64(_ bytes: [UInt8]) -> [UInt8]
  /// Nil when the text is not Base64.
  func decoded(base64 text: [UInt8]) -> [UInt8]?
}

extension [UInt8] {
  /// Exclusive or with a mask, which is repeated where it is shorter.
  func masked(with mask: [UInt8]) -> [UInt8] {
    mask.isEmpty ? self : indices.map { self[$0] ^ mask[$0 % mask.count] }
  }
}
