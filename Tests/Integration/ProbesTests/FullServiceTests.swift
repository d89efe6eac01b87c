// nginx and HAProxy at their connection limits. A second loopback address stands for the VIP.

import Base
import Glibc
import Health
import NIOCore
import Protocols
import Testing

@testable import Probes

/// Clients that send the headers of a request without end, so that the server keeps reading from them.
private final class Talkers {
  private var sockets: [Int32] = []
  private var task: Task<Void, any Error>?

  init(_ count: Int, to endpoint: Endpoint) async throws {
    let address = try Connecting.socketAddress(.endpoint(endpoint))
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    for _ in 0..<count {
      let client = socket(Int32(address.protocol.rawValue), kind, 0)
      _ = address.withSockAddr { connect(client, $0, socklen_t($1)) }
      Self.say("GET / HTTP/1.1\r\nHost: a\r\nLong: ", on: client)
      sockets.append(client)
      try await Task.sleep(for: .milliseconds(10))
    }
    task = Task { [sockets] in
      defer { for client in sockets { close(client) } }
      for _ in 0..<3000 {
        for client in sockets { Talkers.say("a", on: client) }
        try await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  func stop() { task?.cancel() }

  private static func say(_ text: String, on client: Int32) {
    _ = send(client, text, text.utf8.count, Int32(MSG_NOSIGNAL))
  }
}

enum LimitedServer: CaseIterable, Sendable {
  /// It closes what it has no room for.
  case nginx
  /// It leaves such connections in the accept queue.
  case haproxy
  /// Its accept queue overflows too.
  case haproxyWithShortQueue

  fileprivate func start() async throws -> RealServer {
    let server = try await RealServer { directory, endpoint in
      let addresses = ["\(endpoint.address)", "127.0.0.2", "[::1]"].map { "\($0):\(endpoint.port)" }
      guard self == .nginx else {
        try directory.write(
          """
          global
            maxconn 8
          frontend service
            mode http
            timeout client 100s
            bind \(addresses.joined(separator: ",")) backlog \(self == .haproxy ? 100 : 1)
            http-request return status 200

          """,
          to: "conf"
        )
        return ["haproxy", "-db", "-f", directory["conf"]]
      }
      try directory.write(
        """
        daemon off; master_process off; pid \(directory["pid"]); error_log \(directory["log"]);
        events { worker_connections 12; }
        http {
          access_log off;
          server { \(addresses.map { "listen \($0);" }.joined()) location / { return 200; } location /drop { return 444; } }
        }
        """,
        to: "conf"
      )
      return ["nginx", "-p", directory.path, "-c", directory["conf"]]
    }
    try server.launch()
    try await server.isReady(for: httpProbe(server.endpoint))
    return server
  }
}

extension ProbeTests {
  @Suite struct FullServiceTests {
    /// Runs the probe that `make` returns against a server that has clients on the VIP.
    private func withClients(
      _ count: Int = 16,
      of kind: LimitedServer,
      vip: String = "127.0.0.2",
      whenFull: ProbeSpecification.WhenFull = .keep,
      interval: Duration = .milliseconds(500),
      make: (Endpoint) -> ProbeSpecification = { httpProbe($0) },
      body: (RealServer, inout Results) async throws -> Void
    ) async throws {
      let server = try await kind.start()
      defer { server.end(by: SIGKILL) }
      let shared = try endpoint(Int(server.endpoint.port), vip)
      let talkers = try await Talkers(count, to: shared)
      defer { talkers.stop() }
      var probe = make(server.endpoint)
      probe.interval = interval
      probe.timeout = .milliseconds(500)
      probe.whenFull = whenFull
      try await withProbes([]) { runner, results in
        runner.update(keyed([probe]), vips: ["web": [shared.address]])
        try await body(server, &results)
      }
    }

    private func fullness(ofNext count: Int, _ results: inout Results) async throws -> [Bool] {
      var found: [Bool] = []
      for _ in 0..<count {
        let result = try await results.next()
        #expect(!result.outcome.isSuccess)
        found.append(result.isFull)
      }
      return found
    }

    @Test(arguments: LimitedServer.allCases)
    func `a server is full from the first attempt until it hangs`(kind: LimitedServer) async throws {
      try await withClients(
        of: kind,
        body: { server, results in
          let before = try await fullness(ofNext: 3, &results)
          #expect(before == [true, true, true])
          kill(server.pid, SIGSTOP)
          let after = try await fullness(ofNext: 3, &results)
          #expect(after.suffix(2) == [false, false])
        }
      )
    }

    @Test(arguments: [LimitedServer.nginx, .haproxy])
    func `a TLS probe over IPv6 finds it full, and notices a kill before its next attempt`(kind: LimitedServer)
      async throws
    {
      let make = { (local: Endpoint) in
        httpProbe(Endpoint(address: IPAddress(v6: 1), port: local.port), tls: TLSSettings(serverName: "a"))
      }
      try await withClients(of: kind, vip: "::1", interval: .seconds(3600), make: make) { server, results in
        let first = try await results.next()
        #expect(first.isFull, "\(first)")
        server.end(by: SIGKILL)
        let next = try await results.next()
        #expect(next == ProbeResult(outcome: .refused, isDecisive: true))
      }
    }

    @Test(arguments: [LimitedServer.nginx, .haproxy])
    func `with fail, no result waits for the evidence`(kind: LimitedServer) async throws {
      let make = { (local: Endpoint) in
        probe(.tcp(TCPProbe(target: .endpoint(local), exchange: Exchange(send: Array("a\r\n\r\n".utf8)))))
      }
      try await withClients(of: kind, whenFull: .fail, make: make) { _, results in
        let found = try await fullness(ofNext: 3, &results)
        #expect(found.first == false)
        #expect(found.last == true)
      }
    }

    @Test func `a request that a busy server reads counts, whether it closes or never answers`() async throws {
      let makers: [(Endpoint) -> ProbeSpecification] = [
        { httpProbe($0, path: "/drop") },
        { probe(.tcp(TCPProbe(target: .endpoint($0), exchange: Exchange(send: Array("GET /".utf8))))) },
      ]
      for make in makers {
        try await withClients(2, of: .nginx, make: make) { _, results in
          let found = try await fullness(ofNext: 2, &results)
          #expect(found == [false, false])
        }
      }
    }

    @Test func `a server that has ignored a request is not excused for reading, once it is full`() async throws {
      let make = { (local: Endpoint) in
        probe(.tcp(TCPProbe(target: .endpoint(local), exchange: Exchange(send: Array("GET /".utf8)))))
      }
      // The crowd must take the slot that the first attempt frees, so the second comes half a second later.
      try await withClients(2, of: .nginx, interval: .seconds(2), make: make) { server, results in
        let first = try await results.next()
        #expect(first == ProbeResult(outcome: .timeout(.answer)))
        let crowd = try await Talkers(16, to: try endpoint(Int(server.endpoint.port), "127.0.0.2"))
        defer { crowd.stop() }
        let next = try await results.next()
        #expect(!next.isFull, "\(next)")
      }
    }

    @Test func `groups that share a probe judge a full server by their own VIPs`() async throws {
      let server = try await LimitedServer.nginx.start()
      defer { server.end(by: SIGKILL) }
      let shared = try endpoint(Int(server.endpoint.port), "127.0.0.2")
      let talkers = try await Talkers(16, to: shared)
      defer { talkers.stop() }
      var probe = httpProbe(server.endpoint, interval: .milliseconds(500), timeout: .milliseconds(500))
      probe.whenFull = .keep
      let (busy, idle) = (ProbeKey(group: "busy", probe: "http"), ProbeKey(group: "idle", probe: "http"))
      let unused = try endpoint(1, "127.0.0.3").address
      try await withProbes([]) { runner, results in
        runner.update([busy: probe, idle: probe], vips: ["busy": [shared.address], "idle": [unused]])
        let (ofBusy, ofIdle) = (try await results.next(of: busy), try await results.next(of: idle))
        #expect(ofBusy.isFull)
        #expect(!ofIdle.isFull && !ofIdle.outcome.isSuccess)
      }
    }

    @Test func `another service's clients on the VIP are no evidence`() async throws {
      let hung = try await LimitedServer.nginx.start()
      defer { hung.end(by: SIGKILL) }
      kill(hung.pid, SIGSTOP)
      let make = { (_: Endpoint) in httpProbe(hung.endpoint) }
      try await withClients(of: .haproxy, make: make) { _, results in
        let found = try await fullness(ofNext: 2, &results)
        #expect(found == [false, false])
      }
    }
  }
}
