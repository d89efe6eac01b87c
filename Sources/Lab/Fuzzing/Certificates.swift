// The names in a server's certificate, the only part of it that Baton reads by itself.

import Probes

enum Certificates {
  /// Promises that nothing behind the certificate is read, and that one which lacks its end is not taken for its own authority.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard CertificateNames.areEqual(inDER: bytes) else { return false }
    try promise(CertificateNames.areEqual(inDER: bytes + bytes), "what follows a certificate has changed its names")
    // X.690, section 8.1.3: a long length says first how many digits it has.
    let digits = bytes[1] < 0x80 ? [] : bytes.dropFirst(2).prefix(Int(bytes[1] & 0x7f))
    let length = digits.isEmpty ? Int(bytes[1]) : digits.reduce(0) { $0 << 8 | Int($1) }
    let certificate = Array(bytes.prefix(2 + digits.count + length))
    try promise(CertificateNames.areEqual(inDER: certificate), "names were read behind the certificate")
    try promise(!CertificateNames.areEqual(inDER: Array(certificate.dropLast())), "a part was taken for the whole")
    return true
  }
}
