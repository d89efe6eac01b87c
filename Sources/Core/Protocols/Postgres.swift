// The start of a PostgreSQL session, protocol 3.0 (its manual, "Frontend/Backend Protocol", "Start-up" and "Message Formats").

/// What a client sends.
package enum PostgresRequest {
  package static let terminate: [UInt8] = [UInt8(ascii: "X")] + bigEndian(4)

  package static func startup(_ parameters: [(name: String, value: String)]) -> [UInt8] {
    var body: [UInt8] = bigEndian(3 << 16)
    for (name, value) in parameters { body += Array(name.utf8) + [0] + Array(value.utf8) + [0] }
    body.append(0)
    return bigEndian(UInt32(body.count + 4)) + body
  }

  private static func bigEndian(_ number: UInt32) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: number >> (24 - 8 * $0)) }
  }
}

/// Reads the server's answer to a startup message, and skips notices before it.
package struct PostgresReader {
  package enum Progress {
    case incomplete
    case malformed([UInt8])
    /// Method 0 means that no authentication is needed.
    case authentication(method: UInt32)
    case error(code: String, message: String)
  }

  /// In bytes.
  private static let longestMessage: Int = 16 * 1024

  private var bytes: [UInt8] = []

  package init() {}

  package mutating func take(_ more: some Collection<UInt8>) -> Progress {
    bytes += more
    while let kind = bytes.first {
      guard "REN".utf8.contains(kind) else { return .malformed(bytes) }
      guard bytes.count >= 5 else { return .incomplete }
      let length: Int = Int(Self.number(bytes[1..<5]))
      guard (8...Self.longestMessage).contains(length) else { return .malformed(bytes) }
      guard bytes.count > length else { return .incomplete }
      let body: ArraySlice<UInt8> = bytes[5...length]
      switch kind {
      case UInt8(ascii: "R"): return .authentication(method: Self.number(body.prefix(4)))
      case UInt8(ascii: "E"): return .error(code: Self.field("C", in: body), message: Self.field("M", in: body))
      default: bytes.removeFirst(length + 1)
      }
    }
    return .incomplete
  }

  /// A field of an ErrorResponse; empty when it is missing.
  private static func field(_ type: Unicode.Scalar, in body: ArraySlice<UInt8>) -> String {
    let field: ArraySlice<UInt8>? = body.split(separator: 0).last { $0.first == UInt8(ascii: type) }
    return String(decoding: field?.dropFirst() ?? [], as: UTF8.self)
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    bytes.reduce(0) { $0 << 8 | UInt32($1) }
  }
}
