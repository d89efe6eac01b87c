// HTTP responses whose lines end with a bare line feed.

import Health
import NIOCore
import Testing

@testable import Probes

extension AnswerCase {
  static let bareLineFeeds: [AnswerCase] = [
    AnswerCase(
      name: "a script that echoes CRLF and a line feed",
      steps: [.send("HTTP/1.1 200 OK\r\n\nContent-Type: text/plain\r\n\n\r\n\nMySQL is running.\r\n\n"), .close],
      expectedBody: [.contains("running")],
      outcome: passed
    ),
    AnswerCase(
      name: "the same script when its service is down",
      steps: [.send("HTTP/1.1 503 Service Unavailable\r\n\nContent-Type: text/plain\r\n\n"), .close],
      outcome: .wrongStatus(503)
    ),
    AnswerCase(
      name: "line feeds in the head, and a body that keeps its own",
      steps: [.send("HTTP/1.1 200 OK\nX-Role: primary\nContent-Length: 4\n\na\nb\n")],
      expectedHeaders: [HeaderRule(name: "x-role", condition: .equals("primary"))],
      expectedBody: [.contains("a\nb\n")],
      outcome: passed
    ),
    AnswerCase(
      name: "line feeds around chunks",
      steps: [.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n2\na\n\n1\nb\n0\n\n")],
      expectedBody: [.contains("a\nb")],
      outcome: passed
    ),
  ]
}

@Suite struct LineEndRepairTests {
  /// `|` is a line end of the protocol, and `\n` a byte of the body.
  @Test(arguments: [
    "HTTP/1.1 200 OK|Content-Length: 2||\n\n",
    "|HTTP/1.1 103 Early Hints|Link: </a>||HTTP/1.1 200||a\n",
    "HTTP/1.1 101 Switching Protocols||\n",
    "HTTP/1.1 200 OK|transfer-encoding: gzip, Chunked|A: b||A;x=y|12345678\n\n|0|C: d||",
    "HTTP/1.1 200 OK|Transfer-Encoding: chunked||ffffffffffffffffff|\n",
  ])
  func `only the protocol's line ends change, however the bytes arrive`(response: String) {
    let expected: [UInt8] = Array(
      response.split(separator: "|", omittingEmptySubsequences: false)
        .joined(separator: "\r\n").utf8
    )
    let bare: [UInt8] = response.utf8.map { $0 == UInt8(ascii: "|") ? 0x0a : $0 }
    let repair = LineEndRepair()
    for input in [bare, expected] {
      for portion in 1...input.count {
        repair.reset()
        var output: [UInt8] = []
        for start in stride(from: 0, to: input.count, by: portion) {
          output += repair.repaired(ByteBuffer(bytes: input[start...].prefix(portion))).readableBytesView
        }
        #expect(output == expected, "in portions of \(portion)")
      }
    }
  }
}
