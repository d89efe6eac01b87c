// The postgres probe with a login, against PostgreSQL.

import Glibc
import Health
import Protocols
import Testing

extension ProbeTests {
  @Suite struct PostgresLoginTests {
    private static let failed: String = "unexpected answer: login failed: "

    /// A server with TLS, and a user for each method.
    private static func server(_ certificates: Certificates) async throws -> RealServer {
      let server: RealServer = try await .postgres { directory in
        let methods: [String] = [
          "host all scram all scram-sha-256", "host all old all md5", "host all plain all password",
        ]
        let others: [String] = ["hostssl all \"client\" all cert", "local all postgres trust", "local all all peer"]
        try directory.write((methods + others).map { $0 + "\n" }.joined(), to: "data/pg_hba.conf")
        for (from, to) in [("good.pem", "server.crt"), ("good.key", "server.key"), ("ca.pem", "ca.pem")] {
          try #require(
            run(["install", "-o", "postgres", "-m", "600", certificates[from], directory["data/\(to)"]]) == 0
          )
        }
        return ["-c", "ssl=on", "-c", "ssl_ca_file=ca.pem", "-c", "max_connections=20"]
      }
      try await wait(until: .postgres(PostgresProbe(target: server.postgresSocket, role: .primary)), finds: "passed")
      try server.psql(
        """
        CREATE USER scram PASSWORD 'right'; CREATE USER plain PASSWORD 'right'; CREATE USER client; CREATE USER root;
        SET password_encryption = md5; CREATE USER "old" PASSWORD 'right'
        """
      )
      return server
    }

    @Test func `the timeline is evidence, and a login without the right for it gets a warning`() async throws {
      let server = try await Self.server(try Certificates())
      defer { server.end(by: SIGQUIT) }
      let login = PostgresProbe(target: server.postgresSocket, user: "root", database: "postgres", role: .primary)
      let found = try await result(of: .postgres(login))
      guard case .timeline(1, _)? = found.evidence?.history, found.warning == nil else {
        return _ = Issue.record("\(found)")
      }
      try server.psql("REVOKE ALL ON FUNCTION pg_control_system FROM PUBLIC")
      let refused = try await result(of: .postgres(login))
      #expect(refused.outcome.isSuccess && refused.warning?.contains("permission denied") == true, "\(refused)")
    }

    @Test func loginsAndRoles() async throws {
      let certificates = try Certificates()
      let server: RealServer = try await Self.server(certificates)
      defer { server.end(by: SIGQUIT) }
      let (right, wrong): (String, String) = (
        try server.file(withPassword: "right"), try server.file(withPassword: "wrong")
      )
      func login(
        _ user: String,
        _ file: String?,
        tls: TLSSettings? = nil,
        role: DatabaseRole? = .primary,
        isLocal: Bool = false
      ) -> ProbeSpecification.Kind {
        let target: Target = isLocal ? server.postgresSocket : .endpoint(server.endpoint)
        return .postgres(
          PostgresProbe(target: target, user: user, database: "postgres", passwordFile: file, tls: tls, role: role)
        )
      }
      for user in ["scram", "old", "plain"] {
        try await expect(login(user, right), finds: "passed")
        try await expect(login(user, wrong), finds: Self.failed + "password authentication failed")
      }
      try await expect(login("scram", nil), finds: Self.failed + "the server demands a password")
      try await expect(login("scram", right, role: .replica), finds: "wrong role: it is the primary")
      try await expect(login("root", nil, isLocal: true), finds: "passed")
      try await expect(login("scram", nil, isLocal: true), finds: Self.failed + "Peer authentication failed")

      var tls: TLSSettings = certificates.trusting
      try await expect(login("scram", right, tls: tls), finds: "passed")
      try await expect(login("scram", nil, tls: tls, role: nil), finds: "passed")
      tls.identity = TLSSettings.Identity(certificate: certificates["client.pem"], key: certificates["client.key"])
      try await expect(login("client", nil, tls: tls), finds: "passed")
      tls.serverName = "elsewhere.example.org"
      try await expect(login("scram", right, tls: tls), finds: "TLS failed: certificate is not for")

      try await withProbes([probe(login("scram", right))]) { _, results in
        try await results.nextPasses()
        // The end of its session says nothing against the server; the server's own end is known without waiting for the interval.
        try server.psql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'baton'")
        server.end(by: SIGINT)
        var result: ProbeResult = try await results.next()
        // The probe may have logged in again before the signal came.
        if result.outcome.isSuccess { result = try await results.next() }
        #expect(result.isDecisive || result.outcome == .wrongRole("the database system is shutting down"), "\(result)")
      }
      try server.directory.write("", to: "data/standby.signal")
      try server.launch()
      try await wait(until: login("scram", right, role: .replica), finds: "passed")
      try await withProbes([probe(login("scram", right, tls: certificates.trusting), interval: .milliseconds(20))]) {
        _,
        results in
        let found: ProbeOutcome = try await results.next().outcome
        #expect(found == .wrongRole("it is a replica"))
        try server.psql("SELECT pg_promote()")
        try await results.wait(for: .passed(.zero))
      }
    }
  }
}

extension RealServer {
  fileprivate var postgresSocket: Target { .socket(path: directory[".s.PGSQL.\(endpoint.port)"]) }

  fileprivate func psql(_ statements: String) throws {
    let client: [String] = [
      "psql", "-Xq", "-o", "/dev/null", "-h", directory.path, "-p", "\(endpoint.port)", "-U", "postgres",
    ]
    try #require(run(client + ["-c", statements]) == 0, "\(statements)")
  }
}
