// What `baton init` writes on the host of a database.

import ConfigText
import Base
import ConfigFile
import Settings
import Testing

@testable import baton

private func first(
  _ services: KeyValuePairs<String, UInt16>,
  answer: String? = nil,
  probe: String? = nil
) throws -> FirstConfiguration {
  let host = HostView(
    name: "alpha",
    network: LocalNetwork([:]),
    services: services.map { LocalService(program: $0, port: $1) },
    trial: { _ in .saying(answer) },
    hasFile: { $0 == "/var/lib/mysql/mysql.sock" }
  )
  let given = GivenAnswers(
    nodes: ["alpha=192.0.2.11", "beta=192.0.2.12"],
    addresses: ["192.0.2.10/24 on eth0"],
    probes: probe.map { [$0] } ?? []
  )
  return try Interview(given: given, host: host, ask: nil).configuration()
}

@Suite struct DatabaseChoiceTests {
  private static let cases: [(String, String?, String, String?)] = [
    ("patroni", "HTTP/1.0 503 Service Unavailable\r\n", #"http: "http://127.0.0.1:81/primary""#, nil),
    ("patroni", nil, #"http: "http://127.0.0.1:81/primary""#, "restapi.listen"),
    ("postgres", nil, #"postgres: "unix:/run/postgresql/.s.PGSQL.81""#, "CREATE ROLE"),
    ("mariadbd", nil, #"mysql: "unix:/var/lib/mysql/mysql.sock""#, "VIA unix_socket"),
    ("redis-server", "+PONG\r\n", #"redis: "127.0.0.1:81", role"#, nil),
    ("redis-server", "-NOAUTH Authentication required.\r\n", "password-file", "/etc/baton/redis-password"),
    ("redis-server", nil, "tls: true, verify: false, role: primary", "over TLS"),
  ]

  @Test(arguments: cases)
  func `the group follows the primary, and the operator hears what that needs`(
    program: String,
    answer: String?,
    keys: String,
    step: String?
  ) throws {
    let first: FirstConfiguration = try first([program: 81], answer: answer)
    #expect(first.text.contains(keys))
    #expect(first.probes.first?.preparation.isEmpty == (step == nil))
    if let step { #expect(NextSteps(first, FirstFiles("/x/baton.yaml")).text.contains(step)) }
    let configuration = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "alpha")
    #expect(configuration.warnings.isEmpty && configuration.settings.groups[0].followsPrimary)
  }

  @Test func `the parts of one cluster are no choice to make`() throws {
    let patroni: KeyValuePairs<String, UInt16> = ["etcd": 2379, "postgres": 5432, "patroni": 8008]
    #expect(try first(patroni).probes.first?.name == "patroni")
    #expect(try first(patroni, probe: "5432").probes.first?.name == "patroni")
    #expect(
      try first(["redis-server": 6379, "redis-sentinel": 26379], answer: "+PONG\r\n").probes.first?.key == "redis"
    )
  }

  @Test func `the plugin of MySQL comes before the account that needs it`() throws {
    let steps: [String] = try first(["mysqld": 3306]).probes.first?.preparation ?? []
    let plugin: Int? = steps.firstIndex { $0.contains("auth_socket.so") }
    let account: Int? = steps.firstIndex { $0.contains("CREATE USER") }
    #expect((plugin ?? Int.max) < (account ?? Int.min))
  }

  @Test func `a probe without a role says so`() throws {
    let probe = try #require(try first(["pgbouncer": 6432]).probes.first)
    #expect(!probe.followsPrimary && probe.preparation.contains { $0.contains("may go to a replica") })
  }
}
