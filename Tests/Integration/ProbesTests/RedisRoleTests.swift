// What real Redis servers show of promotions, restarts and empty replicas, also over TLS and to a user with few rights.

import Base
import Glibc
import Health
import Protocols
import Testing

extension RealServer {
  fileprivate func command(_ words: String...) throws {
    let client = ["sh", "-c", "exec \"$@\" >/dev/null", "sh", "redis-cli", "-s", directory["redis"]]
    try #require(run(client + words) == 0)
  }

  fileprivate func asking(_ role: RedisProbe.Role) -> ProbeSpecification.Kind {
    .redis(RedisProbe(target: .endpoint(endpoint), role: role))
  }

  fileprivate func evidence() async throws -> RoleEvidence {
    try #require(try await result(of: asking(.master)).evidence)
  }
}

extension ProbeTests {
  @Suite struct RedisRoleTests {
    private func pair() async throws -> (primary: RealServer, replica: RealServer) {
      let primary = try await RealServer.redis(["--repl-diskless-sync-delay", "0"])
      let replica = try await RealServer.redis()
      try primary.command("SET", "order", "paid")
      try replica.command("REPLICAOF", "\(primary.endpoint.address)", "\(primary.endpoint.port)")
      try await wait(until: replica.asking(.replica), finds: "passed")
      return (primary, replica)
    }

    @Test func `a promotion names the former primary`() async throws {
      let (primary, replica) = try await pair()
      let (old, before) = (try await primary.evidence(), try await replica.evidence())
      let history = try #require(old.history)
      #expect(before.isReplicating && before.history?.isSameBranch(as: history) == true)
      try replica.command("REPLICAOF", "NO", "ONE")
      let after = try await replica.evidence()
      #expect(after.isPromotion(after: before) && after.history?.isLater(than: history) == true)
    }

    @Test func `a replica that restarts from its dump as a primary was not promoted`() async throws {
      let (primary, replica) = try await pair()
      let (old, before) = (try #require(try await primary.evidence().history), try await replica.evidence())
      try replica.command("SAVE")
      replica.end(by: SIGKILL)
      try replica.launch()
      try await wait(until: replica.asking(.master), finds: "passed")
      let after = try await replica.evidence()
      #expect(!after.isPromotion(after: before) && after.history?.isLater(than: old) == false)
    }

    @Test func `a replica passes without its primary only if it has its data`() async throws {
      let (primary, replica) = try await pair()
      primary.end(by: SIGKILL)
      try await expect(replica.asking(.replica), finds: "passed")
      let empty = try await RealServer.redis(["--replicaof", "\(primary.endpoint.address)", "\(primary.endpoint.port)"])
      try await expect(empty.asking(.replica), finds: "unexpected answer: the replica has never synchronised")
    }

    @Test func `a user who may read only the replication section passes with a warning`() async throws {
      let server = try await RealServer.redis()
      try server.command("ACL", "SETUSER", "probe", "on", ">right", "+ping", "+info|replication")
      let file = try server.file(withPassword: "right")
      let found = try await result(
        of: .redis(RedisProbe(target: .endpoint(server.endpoint), user: "probe", passwordFile: file, role: .master))
      )
      #expect(found.outcome.isSuccess && found.warning?.contains("cannot read `INFO`") == true, "\(found)")
    }

    @Test func `the role is asked over TLS`() async throws {
      let certificates = try Certificates()
      let server = try await RealServer { directory, endpoint in
        [
          "redis-server", "--port", "0", "--tls-port", "\(endpoint.port)", "--bind", "\(endpoint.address)",
          "--tls-auth-clients",
          "no",
          "--tls-cert-file", certificates["good.pem"], "--tls-key-file", certificates["good.key"], "--dir",
          directory.path,
        ]
      }
      try server.launch()
      func asking(_ tls: TLSSettings) -> ProbeSpecification.Kind {
        .redis(RedisProbe(target: .endpoint(server.endpoint), role: .master, tls: tls))
      }
      try await wait(until: asking(certificates.trusting), finds: "passed")
      try await expect(asking(TLSSettings(serverName: "www.example.net")), finds: "TLS failed")
    }
  }
}
