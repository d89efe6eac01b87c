// The connections of TCP and Redis probes between two attempts: what their end tells, and what it must not.

import Health
import Testing

@testable import Probes

extension ProbeTests {
  /// What stands between two questions.
  @Suite struct StandingStreamTests {
    /// The probe kinds that hold a connection open, with or without further requests on it.
    enum StandingKind: String, CaseIterable, Sendable {
      case tcp, tcpWithText, redis

      func kind(_ target: Target) -> ProbeSpecification.Kind {
        switch self {
        case .tcp: .tcp(TCPProbe(target: target, isHeld: true))
        case .tcpWithText: .tcp(TCPProbe(target: target, exchange: Exchange(expect: [.contains("220 ")]), isHeld: true))
        case .redis: .redis(RedisProbe(target: target))
        }
      }

      /// Starts a healthy server.
      func server(path: String? = nil) async throws -> TestServer {
        try await TestServer(path: path, ending: "\r\n") { moment in
          switch self {
          case .tcp: []
          case .tcpWithText: moment.request == 0 ? [.send("220 ready\r\n")] : []
          case .redis: moment.request > 0 ? [.send("+PONG\r\n")] : []
          }
        }
      }

      /// The server's view of a successful probe on this connection.
      func sight(_ connection: Int) -> Reading { self == .redis ? .asked(connection) : .accepted(connection) }
    }

    @Test(arguments: StandingKind.allCases, [false, true])
    func aDeadServiceIsADecisiveVerdictAtOnce(_ standing: StandingKind, isLocal: Bool) async throws {
      let directory = try TemporaryDirectory()
      let path = isLocal ? directory["server"] : nil
      let server = try await standing.server(path: path)
      let target = path.map { Target.socket(path: $0) } ?? .endpoint(server.endpoint)
      try await withProbes([probe(standing.kind(target))]) { _, results in
        try await results.nextPasses()
        #expect(await server.sights.wait(for: standing.sight(1)))
        try await server.die()
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await server.stop()
    }

    @Test(arguments: StandingKind.allCases, [true, false])
    func aServerThatClosesOrResetsAnIdleConnectionIsNotSick(_ standing: StandingKind, politely: Bool) async throws {
      let server = try await standing.server()
      try await withProbes([probe(standing.kind(.endpoint(server.endpoint)))]) { _, results in
        try await results.nextPasses()
        // The handshake is the kernel's; the server may not know yet.
        #expect(await server.sights.wait(for: standing.sight(1)))
        for round in 2...4 {
          try await politely ? server.closeConnections() : server.resetConnections()
          #expect(await server.sights.wait(for: standing.sight(round)))
        }
        try await server.die()
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await server.stop()
    }

    @Test(arguments: StandingKind.allCases)
    func aPeerThatVanishedWithoutAWordIsMissedByTheKernel(_ standing: StandingKind) async throws {
      let server = try await standing.server()
      let probe = probe(standing.kind(.endpoint(server.endpoint)), timeout: .milliseconds(500))
      try await withProbes([probe]) { _, results in
        try await results.nextPasses()
        #expect(await server.sights.wait(for: standing.sight(1)))
        try await server.vanish()
        // A minute before the next attempt.
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await server.stop()
    }

    @Test(arguments: StandingKind.allCases)
    func aPeerThatFellSilentAndTakesNoNewConnectionIsADecisiveVerdict(_ standing: StandingKind) async throws {
      let server = try await standing.server()
      let probe = probe(standing.kind(.endpoint(server.endpoint)), timeout: .milliseconds(500))
      try await withProbes([probe]) { _, results in
        try await results.nextPasses()
        #expect(await server.sights.wait(for: standing.sight(1)))
        try await server.deafen()
        // A minute before the next attempt.
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .timeout(.connecting), isDecisive: true))
      }
      await server.stop()
    }

    @Test func aPeersRedisIsAskedOverOneConnectionAndTCPOverANewOneEachTime() async throws {
      for standing in StandingKind.allCases {
        let server = try await standing.server()
        let probe = probe(standing.kind(.endpoint(server.endpoint)), interval: .milliseconds(20))
        try await withProbes([probe], of: "beta") { _, results in
          for _ in 0..<5 { try await results.nextPasses() }
          let isAnotherOne = standing == .redis ? false : await server.sights.wait(for: .accepted(5))
          #expect(standing == .redis ? server.connections == 1 : isAnotherOne)
        }
        await server.stop()
      }
    }

    @Test func anUnaskedReplyEndsTheConnectionButNotTheService() async throws {
      let server = try await TestServer(ending: "\r\n") { moment in
        if moment.request == 0 { return [] }
        return [.send("+PONG\r\n")] + (moment.connection == 1 ? [.sendLater("+PONG\r\n")] : [])
      }
      let probe = probe(.redis(RedisProbe(target: .endpoint(server.endpoint))), interval: .milliseconds(200))
      try await withProbes([probe], of: "beta") { _, results in
        for _ in 0..<4 { try await results.nextPasses() }
        #expect(server.connections == 2)
      }
      await server.stop()
    }
  }
}
