// What baton-web reads of a request by itself. HTTP is the library's.

import FoundationEssentials
import StatusServer

enum WebRequests {
  private static let token = "0123456789abcdefghij"

  /// The first line is the request's target, and the rest its `Authorization`. Promises that nobody is admitted who has not
  /// sent the token, and that no query asks for more events than are kept.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else { return false }
    let given = bytes[(end + 1)...]
    let reading = RequestReading(
      target: String(decoding: bytes[..<end], as: UTF8.self),
      authorization: String(decoding: given, as: UTF8.self),
      token: token
    )
    // The second line serves as `Host` too.
    let host = String(decoding: given, as: UTF8.self)
    let isLocal: Bool =
      host.lowercased().hasPrefix("localhost") || host.allSatisfy { $0.isHexDigit || ".:[]".contains($0) }
    try promise(isLocal || !RequestReading.admits(host: host), "a foreign host is admitted")
    if let limit = reading.eventLimit {
      try promise((0...RequestReading.mostEvents).contains(limit), "\(limit) events are asked for")
    }
    guard reading.isAdmitted else { return false }
    // The library makes blanks of the bytes that no header may have.
    let last = given.split { $0 <= UInt8(ascii: " ") || $0 == 0x7f }.last ?? []
    let pair: [UInt8] = Data(base64Encoded: Data(last)).map { Array($0) } ?? []
    let isPassword = pair.indices.contains { pair[$0...].starts(with: token.utf8) }
    try promise(last.elementsEqual(token.utf8) || isPassword, "admitted without the token")
    return reading.hasRoute && reading.eventLimit != nil
  }
}
