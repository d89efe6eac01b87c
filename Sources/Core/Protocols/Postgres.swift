// A PostgreSQL session up to a simple query, protocol 3.0 (its manual, "Frontend/Backend Protocol", "Message Flow" and
// "Message Formats").

import Base

/// What a client sends.
package enum PostgresRequest {
  package static let terminate: [UInt8] = message("X", [])
  /// SSLRequest, which the server answers with one byte.
  package static let tls: [UInt8] = bigEndian(8) + bigEndian(80_877_103)

  package static func startup(_ parameters: [(name: String, value: String)]) -> [UInt8] {
    var body: [UInt8] = bigEndian(3 << 16)
    for (name, value) in parameters { body += Array(name.utf8) + [0] + Array(value.utf8) + [0] }
    body.append(0)
    return bigEndian(body.count + 4) + body
  }

  package static func query(_ text: String) -> [UInt8] { message("Q", Array(text.utf8) + [0]) }

  package static func password(_ password: [UInt8]) -> [UInt8] { message("p", password + [0]) }

  package static func md5(_ password: [UInt8], user: String, salt: [UInt8], _ cryptography: any LoginCryptography)
    -> [UInt8]
  {
    let digits: [UInt8] = Array("0123456789abcdef".utf8)
    func hashed(_ bytes: [UInt8]) -> [UInt8] {
      cryptography.md5(bytes).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }
    }
    return Self.password(Array("md5".utf8) + hashed(hashed(password + user.utf8) + salt))
  }

  package static func saslInitial(_ mechanism: String, _ data: [UInt8]) -> [UInt8] {
    message("p", Array(mechanism.utf8) + [0] + bigEndian(data.count) + data)
  }

  package static func sasl(_ data: [UInt8]) -> [UInt8] { message("p", data) }

  private static func message(_ kind: Unicode.Scalar, _ body: [UInt8]) -> [UInt8] {
    [UInt8(ascii: kind)] + bigEndian(body.count + 4) + body
  }

  private static func bigEndian(_ number: Int) -> [UInt8] { UInt32(truncatingIfNeeded: number).bigEndianBytes }
}

/// What a server says about the login.
package enum PostgresAuthentication: Hashable {
  case ok
  case cleartext
  case md5(salt: [UInt8])
  case sasl(mechanisms: [String])
  case saslContinue([UInt8])
  case saslFinal([UInt8])
  /// Such as GSSAPI.
  case other(method: UInt32)

  fileprivate init(method: UInt32, _ data: [UInt8]) {
    self =
      switch method {
      case 0: .ok
      case 3: .cleartext
      case 5: .md5(salt: data)
      case 10: .sasl(mechanisms: data.split(separator: 0).map { String(decoding: $0, as: UTF8.self) })
      case 11: .saslContinue(data)
      case 12: .saslFinal(data)
      default: .other(method: method)
      }
  }
}

/// Reads a server's messages, and skips those that a probe has no use for.
package struct PostgresReader {
  package enum Message {
    case malformed([UInt8])
    case authentication(PostgresAuthentication)
    case error(code: String, message: String)
    /// A row of one column, as text.
    case row([UInt8])
    /// ReadyForQuery.
    case ready
  }

  /// In bytes.
  private static let longestMessage: Int = 16 * 1024

  private var bytes: [UInt8] = []
  private var isLoggedIn: Bool = false

  package init() {}

  /// Whether all that came has been read.
  package var isEmpty: Bool { bytes.isEmpty }

  package mutating func add(_ more: some Collection<UInt8>) { bytes += more }

  /// The next message; nil until it is complete.
  package mutating func next() -> Message? {
    while let kind = bytes.first {
      guard (isLoggedIn ? "ENSKZTDC" : "REN").utf8.contains(kind) else { return .malformed(bytes) }
      guard bytes.count >= 5 else { return nil }
      let length = Int(Self.number(bytes[1..<5]))
      guard ((isLoggedIn ? 5 : 8)...Self.longestMessage).contains(length) else { return .malformed(bytes) }
      guard bytes.count > length else { return nil }
      let body: [UInt8] = Array(bytes[5...length])
      bytes.removeFirst(length + 1)
      switch kind {
      case UInt8(ascii: "R"):
        let step = PostgresAuthentication(
          method: Self.number(body.prefix(4)),
          Array(body.dropFirst(4))
        )
        isLoggedIn = step == .ok
        return .authentication(step)
      case UInt8(ascii: "E"): return .error(code: Self.field("C", in: body), message: Self.field("M", in: body))
      case UInt8(ascii: "D"):
        guard body.count >= 6, body.starts(with: [0, 1]), Self.number(body[2..<6]) == body.count - 6 else {
          return .malformed(body)
        }
        return .row(Array(body.dropFirst(6)))
      case UInt8(ascii: "Z"): return .ready
      default: continue
      }
    }
    return nil
  }

  /// A field of an ErrorResponse; empty when it is missing.
  private static func field(_ type: Unicode.Scalar, in body: [UInt8]) -> String {
    let field: ArraySlice<UInt8>? = body.split(separator: 0).last { $0.first == UInt8(ascii: type) }
    return String(decoding: field?.dropFirst() ?? [], as: UTF8.self)
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    bytes.reduce(0) { $0 << 8 | UInt32($1) }
  }
}
