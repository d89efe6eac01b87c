// `when-full`, and where it is refused.

import ConfigFile
import Health
import Testing

@Suite struct WhenFullTests {
  private func file(_ probe: String) -> String { goodFile(replacing: "tcp: 127.0.0.1:5432", by: probe) }

  @Test(arguments: [
    "tcp: 127.0.0.1:80", "tcp: '[::1]:80'", "http: 'https://localhost/'", "grpc: 127.0.0.1:50051",
    "redis: 127.0.0.1:6379", "tcp: 127.0.0.1:80, peers: both",
  ])
  func `a probe of a local TCP port takes the key`(probe: String) throws {
    let group = try #require(parse(file("\(probe), when-full: keep")).settings.groups.first)
    #expect(group.probes.map(\.whenFull) == [.fail, .keep])
  }

  @Test(arguments: [
    ("udp: 127.0.0.1:514, send: a", "over TCP"), ("dns: 127.0.0.1, query: a", "over TCP"),
    ("exec: /bin/true", "over TCP"), ("listener: 80", "over TCP"), ("tcp: 'unix:/run/a'", "over TCP"),
    ("http: 'http://127.0.0.1/', socket: /run/a", "over TCP"), ("tcp: 192.0.2.20:80", "loopback"),
    ("redis: 127.0.0.1:6379, role: replica", "role"), ("tcp: 127.0.0.1:80, peers: either", "peers: both"),
  ])
  func `a probe that cannot see the clients refuses it`(probe: String, cause: String) {
    let errors = complaints(about: file("\(probe), when-full: keep")).filter { $0.contains("error: `when-full`") }
    #expect(errors.map { $0.contains(cause) } == [true])
  }

  @Test(arguments: [
    ("health-port: 8000, probes: { a: { tcp: 127.0.0.1:80, when-full: keep } }", "has no VIP"),
    (
      "virtual-addresses: [192.0.2.9/24 on eth0], "
        + "services: { a: { port: 80, servers: [10.0.0.11], probe: { tcp: server, when-full: keep } } }",
      "real server's sockets"
    ),
  ])
  func `a group without VIPs and a real server refuse it`(keys: String, cause: String) {
    let errors = complaints(about: goodFile + "  other: { priority: { alpha: 2, beta: 1 }, \(keys) }\n")
    #expect(errors.contains { $0.contains(cause) }, "\(errors)")
  }
}
