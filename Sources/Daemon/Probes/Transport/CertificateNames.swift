// What the TLS library knows of a certificate's names and does not tell: whether it names itself as its authority, and
// whether it is for a host name.

import Base

/// The names in a certificate (RFC 5280, section 4.1), read as far as that takes.
package enum CertificateNames {
  /// Whether issuer and subject are the same.
  package static func areEqual(inDER bytes: [UInt8]) -> Bool {
    var rest = bytes[...]
    // Certificate, and in it TBSCertificate.
    guard var certificate = element(from: &rest), var fields = element(from: &certificate) else { return false }
    // The version, which may be left out, has the context-specific tag 0.
    if fields.first == 0xa0 { _ = element(from: &fields) }
    // Serial number, signature, issuer, validity, subject.
    let parts = (0..<5).compactMap { _ in element(from: &fields) }
    return parts.count == 5 && parts[2] == parts[4]
  }

  /// A wildcard matches the whole first label (RFC 9525, section 6.3).
  package static func covers(_ pattern: String, _ host: String) -> Bool {
    let given: [Substring] = pattern.lowercased().split(separator: ".")
    let wanted: [Substring] = host.lowercased().split(separator: ".")
    return (given.first == "*" || given.first == wanted.first) && given.dropFirst() == wanted.dropFirst()
  }

  /// Takes one element in the distinguished encoding (X.690, section 10) off the beginning, and returns its content.
  private static func element(from bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    guard bytes.popFirst() != nil, let first = bytes.popFirst() else { return nil }
    if first < 0x80 { return bytes.take(Int(first)) }
    guard (1...3).contains(first & 0x7f), let digits = bytes.take(Int(first & 0x7f)) else { return nil }
    let length: Int = digits.reduce(0) { $0 << 8 | Int($1) }
    return bytes.take(length)
  }
}
