// Two certificate checks that the TLS library does not expose: whether it is self-issued, and whether it covers a host.

import Base

/// Minimal parsing and matching of the names in an X.509 certificate (RFC 5280, section 4.1).
package enum CertificateNames {
  /// Whether issuer and subject are the same.
  package static func areEqual(inDER bytes: [UInt8]) -> Bool {
    var rest = bytes[...]
    // This unwraps the outer Certificate sequence, and then the TBSCertificate inside it.
    guard var certificate = element(from: &rest), var fields = element(from: &certificate) else { return false }
    // The version, which may be left out, has the context-specific tag 0.
    if fields.first == 0xa0 { _ = element(from: &fields) }
    // The next five elements are the serial number, signature algorithm, issuer, validity and subject.
    let parts = (0..<5).compactMap { _ in element(from: &fields) }
    return parts.count == 5 && parts[2] == parts[4]
  }

  /// A wildcard matches the whole first label (RFC 9525, section 6.3).
  package static func covers(_ pattern: String, _ host: String) -> Bool {
    let given: [Substring] = pattern.lowercased().split(separator: ".")
    let wanted: [Substring] = host.lowercased().split(separator: ".")
    return (given.first == "*" || given.first == wanted.first) && given.dropFirst() == wanted.dropFirst()
  }

  /// Removes one DER element (X.690, section 10) from the front of `bytes`, and returns its content, or nil if
  /// malformed.
  private static func element(from bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    guard bytes.popFirst() != nil, let first = bytes.popFirst() else { return nil }
    if first < 0x80 { return bytes.take(Int(first)) }
    guard (1...3).contains(first & 0x7f), let digits = bytes.take(Int(first & 0x7f)) else { return nil }
    let length: Int = digits.reduce(0) { $0 << 8 | Int($1) }
    return bytes.take(length)
  }
}
