// `when-full`, and where it is refused.

import ConfigFile
import ConfigText
import Health
import Testing

@Suite struct WhenFullTests {
  private func file(_ probe: String) -> String { goodFile(replacing: "tcp: 127.0.0.1:5432", by: probe) }

  @Test(arguments: [
    "tcp: 127.0.0.1:80", "tcp: '[::1]:80'", "http: 'https://localhost/'", "grpc: 127.0.0.1:50051",
    "redis: 127.0.0.1:6379", "tcp: 127.0.0.1:80, peers: both", "tcp: 127.0.0.1:80, peers: either",
    "http: 'http://127.0.0.1/', socket: /run/a", "http: 'http://192.0.2.20/'", "mysql: 'unix:/run/a', hold: false",
  ])
  func `keep is the default, which has the fingerprint of fail`(probe: String) throws {
    let all = try ["", ", when-full: keep", ", when-full: fail"].map { try parse(file(probe + $0)).settings }
    #expect(all.map { $0.groups[0].probes[1].whenFull } == [.keep, .keep, .fail])
    #expect(all.map { $0.fingerprint == all[0].fingerprint } == [true, false, true])
  }

  @Test(
    arguments: [
      ("http: 'https://localhost/'", 0), ("redis: 127.0.0.1:6379", 0), ("mysql: 127.0.0.1:3306", 10),
      ("redis: 127.0.0.1:6379, password-file: /a", 10), ("redis: 127.0.0.1:6379, role: replica", nil),
    ] as [(String, Int?)]
  )
  func `a login is renewed seldom, and a role probe never`(probe: String, seconds: Int?) throws {
    #expect(try parse(file(probe)).settings.groups[0].probes[1].kind.renewal == seconds.map { .seconds($0) })
  }

  @Test(arguments: [
    ("udp: 127.0.0.1:514, send: a", "over TCP"), ("dns: 127.0.0.1, query: a", "over TCP"),
    ("exec: /bin/true", "over TCP"), ("listener: 80", "over TCP"), ("tcp: 'unix:/run/a'", "over TCP"),
    ("tcp: 192.0.2.20:80", "loopback"), ("redis: 127.0.0.1:6379, role: replica", "role"),
  ])
  func `a probe that cannot see the clients refuses it`(probe: String, cause: String) {
    let errors = complaints(about: file("\(probe), when-full: keep")).filter { $0.contains("error: `when-full`") }
    #expect(errors.map { $0.contains(cause) } == [true])
  }

  @Test(
    arguments: [
      ("tcp: 127.0.0.1:80", "; behind a container's published port it fails"),
      (
        "tcp: '[::1]:80', hold: true",
        "; behind a container's published port only if it keeps the persistent connection"
      ),
      ("http: 'http://172.17.0.2/'", ", but only if it keeps the persistent connection"),
      ("http: 'http://127.0.0.1/', socket: /run/a", ", but only if it keeps the persistent connection"),
      ("mysql: 127.0.0.1:3306", ""), ("tcp: 127.0.0.1:80, when-full: fail", nil), ("listener: 80", nil),
    ] as [(String, String?)]
  )
  func `check promises only what the probe can see`(probe: String, condition: String?) throws {
    let promise = "            a full service passes while clients come and go"
    let lines = try ConfigurationReport(parse(file(probe))).lines.drop { !$0.hasPrefix("  probe     port") }
    try #require(!lines.isEmpty)
    #expect(lines.first { $0.hasPrefix(promise) } == condition.map { promise + $0 })
  }

  @Test func `a real server refuses it`() {
    let keys =
      "virtual-addresses: [192.0.2.9/24 on eth0], "
      + "services: { a: { port: 80, servers: [10.0.0.11], probe: { tcp: server, when-full: keep } } }"
    let errors = complaints(about: goodFile + "  other: { priority: { alpha: 2, beta: 1 }, \(keys) }\n")
    #expect(errors.contains { $0.contains("real server's sockets") }, "\(errors)")
  }
}
