// The mysql probe against MariaDB, against Galera, and with MYSQLD=PATH against MySQL itself.

import Base
import CLinux
import Glibc
import Health
import Protocols
import Testbed
import Testing

extension ProbeTests {
  @Suite struct MySQLTests {
    private static let denied: String = "unexpected answer: login failed: Access denied for user"

    @Test func loginsAndRoles() async throws {
      let certificates = try Certificates()
      let server: RealServer = try await .mariadb([
        "--ssl-cert=\(certificates["good.pem"])", "--ssl-key=\(certificates["good.key"])",
      ])
      try await server.launchMariaDB()
      try server.execute("CREATE USER me IDENTIFIED BY 'right'; CREATE USER secure IDENTIFIED BY 'right' REQUIRE SSL")
      let login = MySQLProbe(
        target: .endpoint(server.endpoint),
        user: "me",
        passwordFile: try server.file(withPassword: "right"),
        role: .primary
      )
      func changed(_ change: (inout MySQLProbe) throws -> Void) rethrows -> ProbeSpecification.Kind {
        var other: MySQLProbe = login
        try change(&other)
        return .mysql(other)
      }
      try await expect(.mysql(login), finds: "passed")
      try await expect(changed { $0.target = server.mysqlSocket }, finds: "passed")
      try await expect(changed { $0.role = .replica }, finds: "wrong role: it is the primary")
      try await expect(changed { $0.galera = .synced }, finds: "wrong role: it is no Galera node")
      try await expect(changed { $0.passwordFile = try server.file(withPassword: "wrong") }, finds: Self.denied)
      try await expect(changed { $0.user = "secure" }, finds: Self.denied)
      try await expect(changed { ($0.user, $0.tls) = ("secure", certificates.trusting) }, finds: "passed")
      try await expect(
        changed { $0.tls = TLSSettings(serverName: "www.example.net") },
        finds: "TLS failed: certificate is not issued"
      )

      try await withProbes([probe(changed { $0.tls = certificates.trusting }, interval: .milliseconds(20))]) {
        _,
        results in
        try await results.nextPasses()
        // The end of its session says nothing against the server.
        try server.execute("KILL USER me; SET GLOBAL read_only = ON")
        let found: ProbeOutcome = try await results.nextFailure().outcome
        #expect(found == .wrongRole("it is a replica"))
        try server.execute("SET GLOBAL read_only = OFF")
        try await results.wait(for: .passed(.zero))
      }
      try server.execute("SET GLOBAL read_only = ON")
      // Another session knows the server only by its start, once that is some seconds ago.
      var replica = try #require(try await result(of: changed { $0.isHeld = false }).evidence)
      for _ in 0..<100 where replica.instance == nil {
        try await Task.sleep(for: .milliseconds(100))
        replica = try #require(try await result(of: changed { $0.isHeld = false }).evidence)
      }
      try server.execute("SET GLOBAL read_only = OFF")
      #expect(try await result(of: .mysql(login)).evidence?.isPromotion(after: replica) == true)
      try await withProbes([probe(.mysql(login))]) { _, results in
        try await results.nextPasses()
        server.end(by: SIGKILL)
        let result: ProbeResult = try await results.next()
        #expect(result.isDecisive && suddenEnds.contains(result.outcome), "\(result)")
      }
    }

    @Test func theServerNeverBlocksTheHost() async throws {
      let host = try Namespace()
      try host.command("ip link set lo up")
      try host.command("ip address add 192.0.2.1/32 dev lo")
      // The server counts errors only for a host other than 127.0.0.1, whose name it could look up.
      let options: [String] = ["--bind-address=192.0.2.1", "--max-connect-errors=2", "--plugin-load-add=auth_ed25519"]
      let server: RealServer = try await .mariadb(options) { directory in
        try directory.write("192.0.2.1 client\n", to: "hosts")
        let script: String = "mount --bind \(directory["hosts"]) /etc/hosts && exec \"$@\""
        return ["nsenter", "--net=\(host.path)", "unshare", "--mount", "sh", "-c", script, "sh"]
      }
      try await server.launchMariaDB()
      try server.execute(
        "CREATE USER me IDENTIFIED BY 'right'; CREATE USER other IDENTIFIED VIA ed25519 USING PASSWORD('right')"
      )
      let target: Target = .endpoint(try endpoint(Int(server.endpoint.port), "192.0.2.1"))
      let right: String = try server.file(withPassword: "right")
      let login: ProbeSpecification.Kind = .mysql(
        MySQLProbe(target: target, user: "me", passwordFile: right, isHeld: false)
      )
      let failures: [(MySQLProbe, String)] = [
        (MySQLProbe(target: target, user: "me"), Self.denied),
        (
          MySQLProbe(target: target, user: "other", passwordFile: right),
          "unexpected answer: login failed: the account's method is client_ed25519"
        ),
        (
          MySQLProbe(
            target: target,
            user: "me",
            passwordFile: right,
            tls: TLSSettings(serverName: nil, verifies: false)
          ), "TLS failed: the server does not speak TLS"
        ),
      ]
      for (failure, words) in failures {
        for _ in 0..<3 { try await expect(.mysql(failure), in: host, finds: words) }
        try await expect(login, in: host, finds: "passed")
      }
      #expect(run(["grep", "-q", "Aborted connection.*reading communication packets", server.directory["log"]]) == 1)
      // A bare connection is what it does block.
      for _ in 0..<5 { try await expect(.tcp(TCPProbe(target: target)), in: host, finds: "passed") }
      try await expect(login, in: host, finds: "unexpected answer: login failed: Host '192.0.2.1' is blocked")
    }

    @Test func galera() async throws {
      let host = try Namespace()
      try host.command("ip link set lo up")
      func node(port: Int, joining cluster: String) async throws -> RealServer {
        let group: String = "gmcast.listen_addr=tcp://127.0.0.1:\(port);gcache.size=4M;evs.suspect_timeout=PT3S"
        // The state transfer by rsync does not work as root.
        return try await .mariadb(
          [
            "--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--binlog-format=ROW",
            "--wsrep-node-address=127.0.0.1:\(port)", "--wsrep-cluster-address=gcomm://\(cluster)",
            "--wsrep-provider-options=\(group)",
          ],
          user: "mysql"
        ) { _ in ["nsenter", "--net=\(host.path)"] }
      }
      let first: RealServer = try await node(port: 4567, joining: "")
      let second: RealServer = try await node(port: 4577, joining: "127.0.0.1:4567")
      try await first.launchMariaDB()
      try await second.launchMariaDB()
      func asking(_ galera: MySQLProbe.Galera, _ role: DatabaseRole? = nil) -> ProbeSpecification.Kind {
        .mysql(MySQLProbe(target: second.mysqlSocket, user: "root", role: role, galera: galera))
      }
      try await wait(until: asking(.synced, .primary), finds: "passed")
      try await expect(asking(.synced, .replica), finds: "wrong role: it is the primary")
      #expect(try await result(of: asking(.synced, .primary)).evidence?.role == .writer)
      try second.execute("SET GLOBAL wsrep_reject_queries = ALL")
      try await expect(
        .mysql(MySQLProbe(target: second.mysqlSocket, user: "root")),
        finds: "wrong role: it rejects queries"
      )
      try second.execute("SET GLOBAL wsrep_reject_queries = NONE")
      try second.execute("SET GLOBAL wsrep_desync = ON")
      try await wait(until: asking(.synced), finds: "wrong role: its Galera state is Donor/Desynced")
      try await expect(asking(.syncedOrDonor), finds: "passed")
      first.end(by: SIGKILL)
      try await wait(until: asking(.syncedOrDonor), finds: "wrong role: its Galera component is non-Primary")
    }

    /// Debian has no MySQL, and MariaDB no caching_sha2_password.
    @Test(.enabled(if: getenv("MYSQLD") != nil)) func oracle() async throws {
      let program: String = try #require(getenv("MYSQLD").map { String(cString: $0) })
      let users: [String] = ["rsa", "tls", "socket", "wrong"]
      let server: RealServer = try await RealServer { directory, endpoint in
        let common: [String] = [program, "--no-defaults", "--user=root", "--datadir=\(directory["data"])"]
        try #require(run(common + ["--initialize-insecure", "--log-error=\(directory["log"])"]) == 0)
        try directory.write(users.map { "CREATE USER `\($0)` IDENTIFIED BY 'right';\n" }.joined(), to: "users")
        return common + [
          "--socket=\(directory["socket"])", "--bind-address=\(endpoint.address)", "--port=\(endpoint.port)",
          "--mysqlx=OFF",
          "--init-file=\(directory["users"])",
        ]
      }
      try server.launch()
      try await wait(until: .mysql(MySQLProbe(target: server.mysqlSocket, user: "root")), finds: "passed")
      let (target, right): (Target, String) = (.endpoint(server.endpoint), try server.file(withPassword: "right"))
      let logins: [MySQLProbe] = [
        MySQLProbe(target: target, user: "rsa", passwordFile: right, role: .primary),
        MySQLProbe(
          target: target,
          user: "tls",
          passwordFile: right,
          tls: TLSSettings(serverName: nil, verifies: false)
        ),
        MySQLProbe(target: server.mysqlSocket, user: "socket", passwordFile: right),
      ]
      // The second time, the server has the password in its cache.
      for login in logins + logins { try await expect(.mysql(login), finds: "passed") }
      let wrong: String = try server.file(withPassword: "wrong")
      try await expect(.mysql(MySQLProbe(target: target, user: "wrong", passwordFile: wrong)), finds: Self.denied)
      try await expect(
        .mysql(MySQLProbe(target: target, user: "rsa", passwordFile: right, galera: .synced)),
        finds: "wrong role: it is no Galera node"
      )
    }
  }
}
