// `provider:` in its two forms, groups without a local address, and what is refused beside it.

import ConfigText
import Base
import ConfigFile
import Settings
import Testing

private func file(_ keys: String, more: String = "") -> String {
  """
  cluster: web
  key-file: key
  nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
  groups:
    web: { priority: { alpha: 200, beta: 100 }, \(keys) }
    \(more)
  """
}

private let local: String = "virtual-addresses: [192.0.2.10/24 on eth0], provider: [/bin/cloud, secret]"
private let remote: String = "provider: { command: [/bin/cloud, secret], addresses: 203.0.113.7 }"

@Suite struct ProviderKeyTests {
  @Test func `it moves the VIPs unless it names addresses`() throws {
    let groups: [GroupSettings] = try [local, remote].map { try parse(file($0)).settings.groups[0] }
    #expect(groups.map { $0.resolvedProvider?.addresses.map(\.description) } == [["192.0.2.10"], ["203.0.113.7"]])
    #expect(groups.map(\.virtualAddresses.count) == [1, 0] && groups.map(\.isResetting) == [true, false])
  }

  @Test(arguments: [local, remote])
  func `check describes it, and others do not get its arguments`(keys: String) throws {
    let configuration: NodeConfiguration = try parse(file(keys))
    let lines: [String] = ConfigurationReport(configuration).lines
    #expect(configuration.warnings.isEmpty && lines.contains { $0.contains("provider  /bin/cloud secret as root") })
    #expect(!ProgramArguments.hidden(in: lines, of: configuration).joined().contains("secret"))
    #expect(ProgramArguments.hidden(inFile: Array(file(keys).utf8), mark: "X")?.contains("secret") == false)
    let allowed: [[String]] = configuration.programs.flatMap(\.commandLines)
    #expect(allowed == ["locate", "move", "check"].map { ["/bin/cloud", "secret", $0] })
  }

  @Test(arguments: [
    ("provider: [/bin/cloud]", "has no address for its provider"),
    (local + ", drain: 5s", "no connection can finish"),
    (local + ", on-conflict: yield", "ARP says nothing"),
    (local + ", mode: anycast", "no cloud has to move them"),
    (remote + ", reset-connections: true", "needs an address on the host"),
    (remote + ", protocol: vrrp, virtual-router: 5", "needs an address on the host"),
    (remote + ", services: { http: { port: 80, servers: [10.0.0.1] } }", "needs an address on the host"),
    ("provider: { command: [/bin/cloud], addresses: 192.0.2.11 }", "own address of node `alpha`"),
    ("provider: { command: [/bin/cloud], addresses: [203.0.113.7, 203.0.113.7] }", "listed twice"),
    ("preempt: true", "virtual-addresses"),
  ])
  func `what cannot be honoured is refused`(keys: String, expected: String) {
    #expect(throws: ConfigurationErrors.self) { try parse(file(keys)) }
    #expect(complaints(about: file(keys)).contains { $0.contains(expected) })
  }

  @Test func `two groups do not move one address`() {
    let said: [String] = complaints(about: file(remote, more: "db: { priority: { alpha: 1, beta: 2 }, \(remote) }"))
    #expect(said.count == 1 && said.allSatisfy { $0.contains("also in group `web`") })
  }
}
