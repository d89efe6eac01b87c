// The probe that `baton init` writes for each service that it may find.

import Base
import ConfigFile
import Testing

@testable import baton

@Suite struct ProbeChoiceTests {
  private static let head: String = #"http: "http://127.0.0.1:81/", method: HEAD"#
  private static let tcp: String = #"tcp: "127.0.0.1:81", fast-interval: 100ms"#
  private static let cases: [(String, String?, String, Bool)] = [
    ("nginx", "HTTP/1.1 200 OK\r\n\r\n", head, false),
    ("apache2", "HTTP/1.1 403 Forbidden\r\n\r\n", head + ", expect-status: 200-499", false),
    ("nginx", "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n", head + ", fast-interval: 100ms", true),
    ("nginx", "HTTP/1.1 400 Bad Request\r\n\r\n", tcp, true),
    ("haproxy", "HTTP/1.1 503 Service Unavailable\r\n\r\n", tcp, true),
    ("haproxy", nil, tcp, true),
    ("gunicorn", "HTTP/1.1 200 OK\r\n\r\n", tcp, true),
    ("PM2 v5.3: God", nil, tcp, false),
  ]

  @Test(arguments: cases)
  func `it suits the answer, and the file has nothing to warn of`(
    program: String,
    answer: String?,
    keys: String,
    watchesProcess: Bool
  ) throws {
    let probe = ProbeChoice(service: LocalService(program: program, port: 81), trial: { _, _ in answer }).probe
    #expect(probe.lines.first == "\(probe.name): { \(keys) }")
    #expect(probe.process == (watchesProcess ? program : nil))
    let first = FirstConfiguration(
      name: "web",
      nodes: [try .init("alpha=192.0.2.11"), try .init("beta=192.0.2.12")],
      virtualAddresses: [VirtualAddress(address: IPAddress(v4: 0xc000_020a), prefixLength: 24, interface: "eth0")],
      probe: probe
    )
    let configuration = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "alpha")
    #expect(configuration.warnings.map(\.description) == [])
    #expect(configuration.settings.groups.map(\.probes.count) == [watchesProcess ? 2 : 1])
  }
}
