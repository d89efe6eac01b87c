// Real databases at their connection limits: the probe recognises the answer, and the process that gives it.

import Base
import Glibc
import Health
import System
import Testing

@testable import Probes

extension ProbeTests {
  @Suite struct ConnectionLimitTests {
    /// Opens sessions until the server turns one away, and runs the body while it is full.
    private func fill(
      _ kind: ProbeSpecification.Kind,
      saying words: String,
      atMost sessions: Int = 15,
      _ body: () async throws -> Void
    ) async throws {
      try #require(sessions > 0, "the server does not fill up")
      try await withProbes([probe(kind, interval: .seconds(600))]) { _, results in
        let outcome = try await results.next().outcome
        if outcome.isSuccess { return try await fill(kind, saying: words, atMost: sessions - 1, body) }
        // A session that has just ended may have taken up the room.
        try await Task.sleep(for: .milliseconds(200))
        try await withProbes([probe(kind, interval: .seconds(600))]) { _, later in
          let again = try await later.next().outcome
          if again.isSuccess { return try await fill(kind, saying: words, atMost: sessions - 1, body) }
          #expect("\(again)".contains(words), "\(again)")
          try await body()
        }
      }
    }

    private func listeners(_ kinds: [ProbeSpecification.Kind]) async throws -> [UInt64] {
      var all: [UInt64] = []
      for kind in kinds {
        try await wait(until: kind, finds: "passed")
        let found = try await result(of: kind)
        all.append(try #require(found.listener))
      }
      return all
    }

    private func expectLimit(_ kinds: [ProbeSpecification.Kind], saying words: String) async throws {
      let before = try await listeners(kinds)
      try await fill(kinds[0], saying: words) {
        for (kind, listener) in zip(kinds, before) {
          // The server's close races with the probe's request.
          for _ in 0..<10 {
            let found = try await result(of: kind)
            #expect(found.outcome.isTooManyConnections, "\(kind.target): \(found.outcome)")
            #expect(found.listener == listener)
          }
        }
      }
    }

    @Test func redis() async throws {
      let server = try await RealServer.redis(["--maxclients", "3", "--requirepass", "right"])
      defer { server.end(by: SIGKILL) }
      let file = try server.file(withPassword: "right")
      let kinds = [Target.endpoint(server.endpoint), .socket(path: server.directory["redis"])].map {
        ProbeSpecification.Kind.redis(RedisProbe(target: $0, passwordFile: file, role: .master))
      }
      try await expectLimit(kinds, saying: "max number of clients")
      let before = try await listeners(kinds)
      server.end(by: SIGKILL)
      try server.launch()
      let after = try await listeners(kinds)
      #expect(Set(before).isDisjoint(with: after))
    }

    @Test func postgres() async throws {
      let server = try await RealServer.postgres(reserved: 1)
      defer { server.end(by: SIGQUIT) }
      let port = "\(server.endpoint.port)"
      func kinds(_ user: String) -> [ProbeSpecification.Kind] {
        [Target.endpoint(server.endpoint), .socket(path: server.directory[".s.PGSQL.\(port)"])].map {
          .postgres(PostgresProbe(target: $0, user: user, database: "postgres", role: .primary))
        }
      }
      try await wait(until: kinds("postgres")[0], finds: "passed")
      let roles = "CREATE ROLE app LOGIN; CREATE ROLE limited LOGIN CONNECTION LIMIT 1"
      try #require(run(["psql", "-q", "-h", server.directory.path, "-p", port, "-U", "postgres", "-c", roles]) == 0)
      try await expectLimit(kinds("limited"), saying: "for role")
      try await expectLimit(kinds("app"), saying: "reserved")
      try await expectLimit(kinds("postgres"), saying: "too many clients")
    }

    @Test func mariadb() async throws {
      let server = try await RealServer.mariadb(["--max-connections=10", "--max-user-connections=2"])
      defer { server.end(by: SIGKILL) }
      try await server.launchMariaDB()
      try server.execute(
        """
        CREATE USER app; CREATE USER limited WITH MAX_USER_CONNECTIONS 1; CREATE USER pool WITH MAX_USER_CONNECTIONS 99;
        CREATE USER hourly WITH MAX_CONNECTIONS_PER_HOUR 1; CREATE USER reserved; GRANT CONNECTION ADMIN ON *.* TO reserved
        """
      )
      func kinds(_ user: String) -> [ProbeSpecification.Kind] {
        [Target.endpoint(server.endpoint), server.mysqlSocket].map {
          .mysql(MySQLProbe(target: $0, user: user, role: .primary))
        }
      }
      try await wait(until: kinds("hourly")[0], finds: "unexpected answer: login failed: User 'hourly' has exceeded")
      try await expectLimit(kinds("app"), saying: "already has more than")
      try await expectLimit(kinds("limited"), saying: "has exceeded")
      try await expectLimit(kinds("pool"), saying: "Too many connections")
      try await fill(kinds("pool")[0], saying: "Too many connections") {
        try await wait(until: kinds("reserved")[1], finds: "passed")
      }
      // Once the reserved connection is taken too, the error comes in place of the greeting.
      try await expectLimit(kinds("reserved"), saying: "Too many connections")
    }

    @Test(arguments: [
      ("0100007F:18EB", true), ("00000000:18EB", true), ("0200007F:18EB", false), ("0100007F:18EC", false),
      ("00000000000000000000000000000000:18EB", true), ("0000000000000000FFFF00000100007F:18EB", true),
      ("00000000000000000000000001000000:18EB", false),
    ])
    func `only a socket that serves the target identifies it`(local: String, serves: Bool) throws {
      let row = "   0: \(local) 00000000:0000 0A 00000000:00000000 00:00000000 00000000   101        0 63419 1"
      let socket = try #require(TCPTable.Row(ArraySlice(row.utf8)))
      let target = try endpoint(6379)
      #expect(socket.inode == 63419)
      #expect(ListenerIdentity.serves(socket, target) == serves)
    }
  }
}
