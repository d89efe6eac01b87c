// Large files: the warnings about their size, and how the time to check them grows.

import ConfigFile
import ConfigText
import Testing

private func address(_ number: Int, in network: Int = 1) -> String {
  "10.\(network).\(number / 250).\(number % 250 + 1)"
}

/// - Parameter more: Further keys of a group, by its number.
private func file(groups: Int = 1, vipsEach: Int = 1, more: (Int) -> String = { _ in "" }) -> String {
  let entries = (0..<groups).map { (group: Int) -> String in
    let vips = (0..<vipsEach).map { address(group * vipsEach + $0) + "/16" }.joined(separator: ", ")
    return
      "  g\(group): { interface: eth0, priority: { alpha: 2, beta: 1 }, virtual-addresses: [\(vips)], \(more(group)) }\n"
  }
  let nodes = "nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }"
  return "cluster: web\nkey-file: key\n\(nodes)\ngroups:\n" + entries.joined()
}

@Suite struct SizeTests {
  private func excesses(in text: String) throws -> [String] {
    try parse(text).warnings.map { $0.message.replacing(" that Baton is benchmarked with", with: "") }
  }

  @Test func `more than a thousand groups are warned of`() throws {
    #expect(try excesses(in: file(groups: 1000)).isEmpty)
    #expect(try excesses(in: file(groups: 1001)) == ["1001 groups are more than the 1000"])
  }

  @Test func `the VIPs of all groups count together`() throws {
    #expect(try excesses(in: file(vipsEach: 2500)).isEmpty)
    #expect(try excesses(in: file(groups: 2, vipsEach: 1251)) == ["2502 VIPs are more than the 2500"])
  }

  @Test func `identical probes count once`() throws {
    let probe = { (port: Int) -> String in "probes: { p: { tcp: '127.0.0.1:\(port)', interval: 10ms } }" }
    #expect(try excesses(in: file(groups: 30) { probe(80 + $0 % 10) }).isEmpty)
    let said = try excesses(in: file(groups: 11) { probe(80 + $0) })
    #expect(said == ["1100 probe attempts a second are more than the 1000"])
  }

  enum Shape: CaseIterable {
    case groups, vips, servers, strayServices, unknownKeys, unknownKeysInGroup

    func text(size: Int) -> String {
      func list(_ count: Int, _ entry: (Int) -> String) -> String { (0..<count).map(entry).joined(separator: ", ") }
      switch self {
      case .groups:
        return file(groups: size) { "probes: { p: { tcp: '127.0.0.1:80' } }, hooks: { master: [/bin/true, g\($0)] }" }
      case .vips: return file(vipsEach: size)
      case .servers, .strayServices:
        let network = self == .servers ? 1 : 3
        let services = list(size / 2) {
          "s\($0): { port: 80, address: \(address($0, in: network)), servers: [\(address($0, in: 2))] }"
        }
        return file(vipsEach: size) { _ in "services: { \(services) }" }
      case .unknownKeys: return file() + (0..<size).map { "k\($0): v\n" }.joined()
      case .unknownKeysInGroup: return file { _ in list(size) { "k\($0): v" } }
      }
    }
  }

  @Test(arguments: Shape.allCases) func `the time for a file grows in proportion to it`(shape: Shape) {
    let times = [400, 8000].map { (size: Int) -> Duration in
      let text = shape.text(size: size)
      let before = processorTime()
      if let configuration = try? parse(text) {
        let report = ConfigurationReport(configuration)
        _ = ProgramArguments.hidden(in: FailoverSummary(report).lines + report.lines, of: configuration)
      }
      return (processorTime() - before) / size
    }
    #expect(times[1] < times[0] * 3, "took \(times) for an entry")
  }
}
