// Each attempt asks what a new client would, and the old connection tells a full service from a dead one.

import Base
import Glibc
import Health
import NIOCore
import Protocols
import Synchronization
import Testing

@testable import Probes

/// A listener on a VIP with idle clients. It is another service than the probed one, as in front of a container.
private final class IdleClients {
  let server: TestServer
  private var sockets: [Int32] = []

  init(_ count: Int) async throws {
    server = try await TestServer { _ in [] }
    let address = try Connecting.socketAddress(.endpoint(server.endpoint))
    for number in 0..<count {
      let client = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
      sockets.append(client)
      try #require(address.withSockAddr { connect(client, $0, socklen_t($1)) } == 0)
      try #require(await server.sights.wait(for: .accepted(number + 1)))
    }
  }

  deinit { for client in sockets { close(client) } }
}

extension ProbeTests {
  @Suite struct RenewalTests {
    /// How a service treats a connection for which it has no room.
    enum Rejection: CaseIterable, Sendable {
      case silence, close, status

      var steps: [Step] {
        switch self {
        case .silence: []
        case .close: [.close]
        case .status: [.send(answer("503 Busy", headers: "Connection: close\r\n")), .close]
        }
      }
    }

    /// Starts a server that answers only on its first connection.
    private func fullServer(_ rejection: Rejection, path: String? = nil) async throws -> TestServer {
      try await TestServer(path: path) {
        $0.request == 0 ? [] : $0.connection == 1 ? [.send(answer())] : rejection.steps
      }
    }

    private func watch(
      _ probe: ProbeSpecification,
      clients count: Int,
      whenFull: ProbeSpecification.WhenFull = .keep,
      _ body: (inout Results) async throws -> Void
    ) async throws {
      let clients = try await IdleClients(count)
      var probe = probe
      (probe.interval, probe.timeout, probe.whenFull) = (.milliseconds(400), .milliseconds(400), whenFull)
      try await withProbes([]) { runner, results in
        runner.update(keyed([probe]), vips: ["web": [clients.server.endpoint.address]])
        try await body(&results)
      }
      await clients.server.stop()
    }

    @Test func `each attempt has a new connection, which replaces the old one and signals an exit`() async throws {
      let server = try await TestServer { $0.request > 0 ? [.send(answer())] : [] }
      try await withProbes([httpProbe(server.endpoint, interval: .seconds(3600))]) { runner, results in
        try await results.nextPasses()
        for round in 2...3 {
          runner.askAfresh([key("http")])
          try await results.nextPasses()
          #expect(await server.sights.wait(for: .ended(round - 1)))
          #expect(server.connections == round && server.requests == round)
        }
        try await server.die()
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await server.stop()
    }

    @Test(arguments: Rejection.allCases, [false, true])
    func `an answer on the old connection excuses a service with idle clients, until it dies`(
      rejection: Rejection,
      isLocal: Bool
    ) async throws {
      let directory = try TemporaryDirectory()
      let path = isLocal ? directory["server"] : nil
      let server = try await fullServer(rejection, path: path)
      var http = HTTPProbe(endpoint: server.endpoint, method: "GET", path: "/", host: "a", expectedStatus: [200...299])
      http.socket = path
      try await watch(probe(.http(http)), clients: 20) { results in
        try await results.nextPasses()
        for _ in 0..<2 {
          let result = try await results.next()
          #expect(result.isFull, "\(result)")
        }
        try await server.die()
        var result = try await results.next()
        // An attempt may fall between the end of the listener and that of the connections.
        for _ in 0..<3 where !result.isDecisive { result = try await results.next() }
        #expect(result == ProbeResult(outcome: .refused, isDecisive: true))
      }
      await server.stop()
    }

    @Test(arguments: [0, 1])
    func `the excuse runs out if nobody gets in`(clients: Int) async throws {
      let server = try await fullServer(.silence)
      try await watch(httpProbe(server.endpoint), clients: clients) { results in
        try await results.nextPasses()
        var excused = 0
        while excused < 20, try await results.next().isFull { excused += 1 }
        #expect((clients == 0 ? 0...0 : 1...6).contains(excused))
        let result = try await results.next()
        #expect(result == ProbeResult(outcome: .timeout(.answer)))
      }
      await server.stop()
    }

    @Test(arguments: ProbeSpecification.WhenFull.allCases)
    func `a service with one slot passes`(whenFull: ProbeSpecification.WhenFull) async throws {
      let isTaken = Atomic(true)
      let server = try await TestServer { moment in
        if moment.request == 0 { return [] }
        return moment.connection > 1 && isTaken.load(ordering: .relaxed) ? [.close] : [.send(answer())]
      }
      let release = Task { if await server.sights.wait(for: .ended(1)) { isTaken.store(false, ordering: .relaxed) } }
      try await watch(httpProbe(server.endpoint), clients: 0, whenFull: whenFull) { results in
        for _ in 0..<4 { try await results.nextPasses() }
      }
      await server.stop()
      await release.value
    }

    @Test(arguments: [0, 20])
    func `too many connections is excused where there are clients`(clients: Int) async throws {
      let server = try await TestServer(ending: "\r\n") {
        $0.request == 1 ? [.send("-ERR max number of clients reached\r\n")] : []
      }
      try await watch(probe(.redis(RedisProbe(target: .endpoint(server.endpoint)))), clients: clients) { results in
        let result = try await results.next()
        #expect(result.outcome.isTooManyConnections && result.isFull == (clients > 0), "\(result)")
      }
      await server.stop()
    }
  }
}
