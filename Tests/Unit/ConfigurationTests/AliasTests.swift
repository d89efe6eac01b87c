// Anchors, aliases and merge keys: what they mean, where messages point, and the limits of the reader.

import ConfigFile
import Testing

@Suite("YAML aliases")
struct AliasTests {
  /// Three lines.
  private static let head: String = """
    cluster: web
    key-file: key
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }

    """

  @Test func `a file with aliases means the same as written out`() throws {
    let shared: NodeConfiguration = try parse(
      Self.head + """
        x-probes: &probes
          b: &port { tcp: 127.0.0.1:80, interval: &slow 3s }
          c: { <<: *port, tcp: 127.0.0.1:81 }
        x-groups:
          - &common { interface: eth0, priority: { alpha: 200, beta: 100 }, preempt-delay: *slow }
          - &other { interface: eth1, preempt-delay: 9s, probes: *probes }
        groups:
          one: { priority: { alpha: 1, beta: 2 }, <<: [*common, *other], virtual-addresses: [192.0.2.10/24] }
          two:
            <<: *common
            virtual-addresses: [192.0.2.20/24]
            probes: { a: { tcp: 127.0.0.1:79, interval: &slow 4s }, <<: *probes, d: { <<: *port, interval: *slow } }
        """
    )
    let probes: String = "b: { tcp: 127.0.0.1:80, interval: 3s }, c: { tcp: 127.0.0.1:81, interval: 3s }"
    let plain: NodeConfiguration = try parse(
      Self.head + """
        groups:
          one:
            virtual-addresses: [192.0.2.10/24 on eth0]
            priority: { alpha: 1, beta: 2 }
            preempt-delay: 3s
            probes: { \(probes) }
          two:
            virtual-addresses: [192.0.2.20/24 on eth0]
            priority: { alpha: 200, beta: 100 }
            preempt-delay: 3s
            probes: { a: { tcp: 127.0.0.1:79, interval: 4s }, \(probes), d: { tcp: 127.0.0.1:80, interval: 4s } }
        """
    )
    #expect(shared.settings == plain.settings && shared.fingerprint == plain.fingerprint && shared.warnings.isEmpty)
  }

  @Test func `a mistake in a template is named once, where it is written`() {
    let text: String = """
      x-common: &common { interface: eth0, priority: { alpha: 200, beta: 100 },
        preempt: maybe }
      groups:
        one: { <<: *common, virtual-addresses: [192.0.2.10/24] }
        two: { <<: *common, virtual-addresses: [192.0.2.20/24] }
      """
    #expect(
      complaints(about: Self.head + text) == [
        "baton.yaml:5:12: error: `preempt`: expected `true` or `false`, found `maybe` (through the alias in line 7)"
      ]
    )
  }

  @Test func `a mistake that an alias causes names the alias`() {
    let text: String = """
      groups:
        one: &one { virtual-addresses: [192.0.2.10/24 on eth0], priority: { alpha: 200, beta: 100 } }
        two: *one
      """
    #expect(
      complaints(about: Self.head + text) == [
        "baton.yaml:5:35: error: the virtual address `192.0.2.10` is also in group `one` (through the alias in line 6); "
          + "keep it in one place"
      ]
    )
  }

  @Test(arguments: [
    ("x-a: &usual 1\nx-b: *usal", "2:6: error: the alias `*usal` has no anchor before it; did you mean `*usual`?"),
    ("x-b: *later\nx-a: &later 1", "1:6: error: the alias `*later` has no anchor before it; define `&later`"),
    ("x-a: &a [1, *a]", "1:13: error: the alias `*a` is inside its own anchor"),
    ("x-a: &a 1\nx-b: &a { <<: *a }", "2:15: error: the alias `*a` is inside its own anchor"),
    ("x-a: &a [1]\n<<: *a", "2:1: error: `<<`: expected a mapping to merge, found `1`"),
    ("x-a: &a {}\n<<: *a\n<<: *a", "3:1: error: `<<` is a duplicate"),
    ("\"<<\": {}", "1:1: error: unknown key `<<`"),
    ("x-gate: off", "1:1: error: unknown key `x-gate` in the configuration;"),
    ("defaults: &a { fall: 2 }", "1:1: error: unknown key `defaults` in the configuration; a template for aliases"),
  ])
  func `a wrong use is refused with its place`(text: String, start: String) {
    let said: [String] = complaints(about: text + "\n" + goodFile)
    #expect(said.count == 1 && said.first?.hasPrefix("baton.yaml:" + start) == true, "\(said)")
  }

  @Test(arguments: [
    ("x", 9, 12, "exceeds 2000000 keys and values"),
    (String(repeating: "x", count: 10_000), 9, 4, "exceeds 16 MiB of text"),
    ("x", 1, 20, "nested more than 16 levels deep"),
  ])
  func `limits count aliases as what they stand for`(leaf: String, width: Int, levels: Int, cause: String) {
    var text: String = "x-0: &a0 \(leaf)\n"
    for level in 1...levels {
      text += "x-\(level): &a\(level) [\(String(repeating: "*a\(level - 1), ", count: width))]\n"
    }
    let said: [String] = complaints(about: text + goodFile)
    #expect(said.count == 1 && said.first?.contains(cause) == true, "\(said)")
  }

  @Test func `a flood of directives is refused`() {
    let said: [String] = complaints(about: (0...100).map { "%TAG !t\($0)! x\n" }.joined() + "---\n" + goodFile)
    #expect(said.first?.hasPrefix("baton.yaml:101:1: error: more than 100 `%TAG` directives") == true)
  }

  @Test("ten thousand groups with a shared probe fit") func tenThousandGroups() throws {
    var text: String = Self.head + "x-a: &a { priority: { alpha: 2, beta: 1 }, probes: { p: { tcp: 127.0.0.1:80 } } }\n"
    text += "groups:\n"
    for group in 0..<10_000 {
      text += "  g\(group):  # \(String(repeating: "-", count: 40))\n    <<: *a\n"
      text += "    virtual-addresses: [10.0.\(group / 250).\(group % 250 + 1)/16 on eth0]\n"
    }
    #expect(text.utf8.count > 1 << 20)
    #expect(try parse(text).settings.groups.count { $0.probes.count == 1 } == 10_000)
  }

  @Test func `an error behind a hundred warnings is shown, and the file still starts as with 0.1.0`() throws {
    var text: String = Self.head + "groups:\n"
    for group in 1...102 {
      text += "  g\(group): { virtual-addresses: [10.0.0.\(group)/16 on eth0], priority: { alpha: 2, beta: 1 },\n"
      text += "    routes: [10.9.0.0/16 via 10.0.1.\(group)] }\n"
    }
    let said: [String] = complaints(about: text + "safety: quorum\n")
    #expect(said.count == 101 && said.last?.contains("warning: with two nodes, `quorum` needs both") == true)
    #expect(try parse(text + "safety: quorum\n").settings.groups.count == 102)
  }
}
