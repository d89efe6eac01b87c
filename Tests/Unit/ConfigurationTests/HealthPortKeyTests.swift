// `health-port`: what it comes to, and where it is refused.

import ConfigText
import ConfigFile
import Settings
import Testing

private let ranked: String = "priority: { alpha: 200, beta: 100 }"
private let address: String = "virtual-addresses: [192.0.2.10/24 on eth0]"

private func read(_ groups: [String], top: String = "") throws(ConfigurationErrors) -> NodeConfiguration {
  let text: String = """
    cluster: web
    key-file: key
    \(top)
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
    groups:
    \(groups.enumerated().map { "  g\($0.offset): { \($0.element) }" }.joined(separator: "\n"))
    """
  return try NodeConfiguration.parse(text: text, fileName: "/etc/baton/baton.yaml", hostName: "alpha")
}

private let mistakes: [(groups: [String], top: String, part: String)] = [
  (["\(ranked), health-port: 80"], "", "1024"),
  (["\(ranked), health-port: 62500"], "gate: false", "without the gate"),
  (["\(ranked), health-port: 62500", "\(ranked), health-port: 62500"], "", "group `g0` has port 62500 too"),
  (["\(ranked), \(address), health-port: 62500, drain: 5s"], "", "cannot drain"),
  (["virtual-addresses: [203.0.113.10/32 on lo], mode: anycast, health-port: 62500"], "", "routers find"),
  (["\(ranked), health-port: 62500, reset-connections: true"], "", "needs an address on the host"),
  (["\(ranked), \(address), health-port: 62500, on-conflict: yield"], "", "ARP says nothing"),
  ((0...32).map { "\(ranked), health-port: \(62500 + $0)" }, "", "at most 32"),
]

@Suite struct HealthPortKeyTests {
  @Test func `a group with a health port needs no address`() throws {
    let configuration: NodeConfiguration = try read(["\(ranked), health-port: 62500"])
    #expect(configuration.warnings == [])
    #expect(configuration.settings.groups.map(\.delivery.healthPort) == [62500])
    #expect(ConfigurationReport(configuration).lines.contains { $0.contains("TCP port 62500 answers") })
  }

  @Test(arguments: mistakes.indices) func `it is refused where it cannot be honoured`(index: Int) {
    let (groups, top, part) = mistakes[index]
    let errors: ConfigurationErrors? = #expect(throws: ConfigurationErrors.self) { try read(groups, top: top) }
    let said: [String] = errors?.diagnostics.filter { $0.severity == .error }.map { "\($0)" } ?? []
    #expect(said.count == 1 && said.allSatisfy { $0.contains(part) }, "\(said)")
  }
}
