// The requests with which a probe of `baton init` notices a hang. A server answers them without a backend or an upstream.

/// A request, and the keys of the probe that sends it.
struct ServiceQuestion: Sendable {
  let key: String
  let options: [String]
  /// The comment in the file.
  let remark: String
  let request: [UInt8]
  let accepts: @Sendable (_ answer: [UInt8]) -> Bool

  /// nginx and Apache answer this on their TLS ports too. Traefik would wait for the rest of a request below 14 bytes.
  static let http = ServiceQuestion(
    "tcp",
    send: "baton-health-probe\r\n\r\n",
    expect: "HTTP/1.",
    remark: "The server rejects this request itself, so its backends do not affect the result."
  )

  /// A handshake record with an empty ClientHello, which gets an alert record (RFC 8446, sections 5.1 and 6.2).
  static let tls = ServiceQuestion(
    "tcp",
    send: "\u{16}\u{3}\u{1}\0\u{4}\u{1}\0\0\0",
    expect: "\u{15}\u{3}",
    remark: "A TLS server answers an empty ClientHello with an alert, whatever its certificates and backends are."
  )

  /// The queries for a name server, the most readable first (RFC 1035, section 4.1).
  static let dns: [ServiceQuestion] = [
    ServiceQuestion(
      key: "dns",
      options: ["query: localhost"],
      remark: "The server knows this name itself, so its upstream does not affect the result.",
      request: Array((dnsHeader(questions: "\u{1}") + "\u{9}localhost\0\0\u{1}\0\u{1}").utf8),
      // The answer has a record and no error. It is authoritative, so it does not come from a cache.
      accepts: { $0.count > 12 && $0[2] & 0x04 != 0 && $0[3] & 0x0f == 0 && $0[7] > 0 }
    ),
    ServiceQuestion(
      "udp",
      send: dnsHeader(questions: "\u{1}") + "\u{7}version\u{4}bind\0\0\u{10}\0\u{3}",
      remark: "This is the query `version.bind CH TXT`, which needs no upstream. Any answer passes, even a refusal."
    ),
    ServiceQuestion(
      "udp",
      send: dnsHeader(questions: "\0"),
      remark: "This is a DNS query without a question, which needs no upstream. Any answer passes, even a refusal."
    ),
  ]

  private static func dnsHeader(questions: String) -> String { "\0\u{1}\u{1}\0\0\(questions)\0\0\0\0\0\0" }
}

extension ServiceQuestion {
  /// - Parameter expect: The beginning of a good answer; empty when any will do.
  private init(_ key: String, send: String, expect: String = "", remark: String) {
    self.init(
      key: key,
      options: ["send: '\(Self.escaped(send))'"] + (expect.isEmpty ? [] : ["expect: '\(Self.escaped(expect))'"]),
      remark: remark,
      request: Array(send.utf8),
      accepts: { $0.starts(with: expect.utf8) }
    )
  }

  private static func escaped(_ text: String) -> String {
    text.utf8.map { (byte: UInt8) -> String in
      switch byte {
      case 0: "\\0"
      case 0x0a: "\\n"
      case 0x0d: "\\r"
      case ..<0x20: "\\x" + (byte < 0x10 ? "0" : "") + String(byte, radix: 16)
      default: String(Unicode.Scalar(byte))
      }
    }.joined()
  }
}
