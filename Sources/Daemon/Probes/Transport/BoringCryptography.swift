// The primitives of logins, from the BoringSSL that is linked for TLS. libsodium has no SHA-1, MD5, PBKDF2 or RSA.

import CNIOBoringSSL
import FoundationEssentials
import Protocols

/// The cryptography for database logins. Each probe has its own instance, which caches its salted password. Confined to
/// one event loop.
package final class BoringCryptography: LoginCryptography {
  private struct Derivation: Equatable {
    let password: [UInt8]
    let salt: [UInt8]
    let iterations: Int
  }

  /// Cached: derivation takes milliseconds, and salt and count change only with the password.
  private var latest: (from: Derivation, key: [UInt8])?
  /// How often the salted password was computed.
  private(set) var derivations: Int = 0

  package init() {}

  package func md5(_ message: [UInt8]) -> [UInt8] { filled(16) { MD5(message, message.count, $0) } }

  package func sha1(_ message: [UInt8]) -> [UInt8] { filled(20) { SHA1(message, message.count, $0) } }

  package func sha256(_ message: [UInt8]) -> [UInt8] { filled(32) { SHA256(message, message.count, $0) } }

  package func hmacSHA256(_ message: [UInt8], key: [UInt8]) -> [UInt8] {
    filled(32) { HMAC(EVP_sha256(), key, key.count, message, message.count, $0, nil) }
  }

  package func saltedPassword(_ password: [UInt8], salt: [UInt8], iterations: Int) -> [UInt8] {
    let wanted = Derivation(password: password, salt: salt, iterations: iterations)
    if let latest, latest.from == wanted { return latest.key }
    let text: [CChar] = password.map(CChar.init(truncatingIfNeeded:))
    let key: [UInt8] = filled(32) {
      PKCS5_PBKDF2_HMAC(
        text,
        text.count,
        salt,
        salt.count,
        UInt32(clamping: iterations),
        EVP_sha256(),
        32,
        $0
      )
    }
    latest = (wanted, key)
    derivations += 1
    return key
  }

  package func encrypted(_ message: [UInt8], forPEM key: [UInt8]) -> [UInt8]? {
    // An error left in the thread's queue would be taken for an error of the next TLS connection.
    defer { ERR_clear_error() }
    let lines: [ArraySlice<UInt8>] = key.split { $0 <= UInt8(ascii: "\r") }.filter { $0.first != UInt8(ascii: "-") }
    guard let der = decoded(base64: Array(lines.joined())) else { return nil }
    let parsed: OpaquePointer? = der.withUnsafeBufferPointer { bytes in
      var start: UnsafePointer<UInt8>? = bytes.baseAddress
      return d2i_RSA_PUBKEY(nil, &start, bytes.count)
    }
    guard let rsa = parsed else { return nil }
    defer { RSA_free(rsa) }
    var sealed = [UInt8](repeating: 0, count: Int(RSA_size(rsa)))
    let count: CInt = RSA_public_encrypt(message.count, message, &sealed, rsa, RSA_PKCS1_OAEP_PADDING)
    return count == sealed.count ? sealed : nil
  }

  package func base64(_ bytes: [UInt8]) -> [UInt8] { Array(Data(bytes).base64EncodedData()) }

  package func decoded(base64 text: [UInt8]) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: text.count)
    var count: Int = 0
    guard EVP_DecodeBase64(&bytes, &count, text.count, text, text.count) == 1 else { return nil }
    return Array(bytes.prefix(count))
  }

  /// Returns `count` bytes written by `fill`. BoringSSL fails here only when out of memory, and the remaining zeros
  /// then merely fail the login.
  private func filled<Status>(_ count: Int, by fill: (UnsafeMutablePointer<UInt8>?) -> Status) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: count)
    _ = bytes.withUnsafeMutableBufferPointer { fill($0.baseAddress) }
    return bytes
  }
}
