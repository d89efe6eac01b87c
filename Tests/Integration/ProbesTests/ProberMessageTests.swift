// Every outcome must reach the agent as the prober found it.

import Base
import Health
import NIOCore
import Protocols
import Testing

@testable import Probes

@Suite struct ProberMessageTests {
  private func carry(_ message: ProberMessage) throws -> ProberMessage {
    var bytes = ByteBuffer()
    try message.write(into: &bytes)
    return try ProberMessage(&bytes)
  }

  @Test func `results come through as they are`() throws {
    let outcomes: [ProbeOutcome] = [
      .passed(.microseconds(41)), .refused, .gone(saidGoodbye: true), .timeout(.handshake), .reset, .closed,
      .unreachable("x"), .wrongStatus(503), .wrongBody, .malformed("ä\n"), .tls("x"), .unexpected(""),
      .notAsked("EMFILE"),
    ]
    for outcome in outcomes {
      for result in [
        ProbeResult(outcome: outcome), ProbeResult(outcome: outcome, isDecisive: true, warning: "soon"),
      ] { #expect(try carry(.result(7, result)) == .result(7, result)) }
    }
  }

  @Test func `that a service is gone is said without JSON`() throws {
    let message = ProberMessage.result(7, ProbeResult(outcome: .gone(saidGoodbye: false), isDecisive: true))
    var bytes = ByteBuffer()
    try message.write(into: &bytes)
    #expect(bytes.readableBytes == 6)
    #expect(try ProberMessage(&bytes) == message)
  }

  @Test func `questions come through as they are`() throws {
    let endpoint = Endpoint(address: try #require(IPAddress("2001:db8::1")), port: 443)
    var http = HTTPProbe(endpoint: endpoint, method: "GET", path: "/", host: "a", expectedStatus: [200...299])
    http.tls = TLSSettings(serverName: "a", identity: .init(certificate: "/c", key: "/k"))
    http.expectedBody = [.contains("ok"), .lacksMatch(try Pattern("a+b"))]
    http.expectedHeaders = [HeaderRule(name: "x", condition: .value(.matches(try Pattern("^1"))))]
    let messages: [ProberMessage] = [
      .open(1, .http(http), timeout: .milliseconds(900)), .ask(.max, isWatched: true), .ask(0, isWatched: false),
      .open(2, .http(http), timeout: .seconds(1), renewal: .zero), .yield(3), .makeRoom(3), .sign(6, .answersHeld),
      .ping, .close(4), .step(5, "connected"), .sign(6, .closedUnread), .sign(6, .connecting),
      .sign(6, .unanswered(port: 9)),
    ]
    for message in messages { #expect(try carry(message) == message) }
  }

  @Test func `what is cut or mad is refused`() {
    for bytes: [UInt8] in [
      [], [0], [1], [1, 0, 0], [3, 0, 0, 0, 1, 9], [4, 0, 0, 0, 1], [4, 0, 0, 0, 1, 99], [9, 0, 0, 0, 0], [0, 0x7b],
    ] {
      #expect(throws: (any Error).self) {
        var buffer = ByteBuffer(bytes: bytes)
        _ = try ProberMessage(&buffer)
      }
    }
  }
}
