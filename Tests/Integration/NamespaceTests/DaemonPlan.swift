// A configuration as a value that a test can change and then write as YAML.

import Drill
import Testbed

/// The configuration of the daemons in a test on a flat network.
struct DaemonPlan: BatonSetup {
  typealias Net = Lab

  /// Long enough that a busy machine does not make a living daemon look dead.
  static let interval = "300ms"

  var cluster = "lab"
  var group = "web"
  var interval = Self.interval
  var port = 7112
  /// Written only when set.
  var realtime = false
  var isGated = true
  var safety: String?
  /// Off unless a test is about it, so that it hides no other fault.
  var pingsVIP = false
  /// The addresses of each host; nil for those that the lab gave it.
  var nodeAddresses: [[String]]?
  /// The address that the first host binds to instead of its own, if any.
  var bind: String?
  /// With their prefix lengths, and with ` on ` and an interface where that is another one.
  var virtualAddresses = [Lab.virtualAddress + "/24"]
  /// The interface of the virtual addresses.
  var interface = "eth0"
  /// The name of that interface on the other hosts, if it differs.
  var otherName: String?
  /// In the order of the hosts.
  var priorities = [200, 100]
  var preempt = true
  /// Off for a test that needs a takeover to be final at once.
  var allowsRideThrough = true
  /// How long a planned move waits for open connections, such as `30s`.
  var drain: String?
  var healthPort: Int?
  /// In the words of `ip route` and `ip rule`.
  var routes: [String] = []
  var rules: [String] = []
  /// The number of the virtual router whose MAC address they have; nil for none.
  var virtualRouter: Int?
  /// The mapping behind `probes:`, in YAML's flow style.
  var probes: String?
  /// The mapping behind `hooks:`, likewise.
  var hooks: String?
  /// The mapping behind `provider:`, likewise.
  var provider: String?
  /// The mapping behind `services:`, likewise.
  var services: String?

  private static func quoted(_ texts: [String]) -> String { texts.map { "\"\($0)\"" }.joined(separator: ", ") }

  func isWitness(_ host: Host, in lab: Lab) -> Bool { false }

  /// The file for one host; a relative `key-file` is looked for besides it.
  func text(for host: Host, in lab: Lab) -> String {
    let addresses = nodeAddresses ?? lab.hosts.map(\.addresses)
    let nodes = zip(lab.hosts, addresses).map { host, own in
      let more =
        host == lab.hosts[0]
        ? bind.map { ", bind: \"\($0)\"" } : otherName.map { ", interfaces: { \(interface): \($0) }" }
      return "  \(host.name): { addresses: [\(own.map { "\"\($0)\"" }.joined(separator: ", "))]\(more ?? "") }"
    }
    let virtual = virtualAddresses.map { $0.contains(" on ") ? "\"\($0)\"" : "\"\($0) on \(interface)\"" }
    let ranks = zip(lab.hosts, priorities).map { "\($0.name): \($1)" }
    return """
      cluster: \(cluster)
      node: \(host.name)
      key-file: key
      realtime: \(realtime)
      gate: \(isGated)\(safety.map { "\nsafety: \($0)" } ?? "")
      heartbeat: { interval: \(interval), port: \(port)\(pingsVIP ? "" : ", ping-vip: false") }
      nodes:
      \(nodes.joined(separator: "\n"))
      groups:
        \(group):
          \(virtual.isEmpty ? "" : "virtual-addresses: [ \(virtual.joined(separator: ", ")) ]")
          priority: { \(ranks.joined(separator: ", ")) }
          preempt: \(preempt)\(allowsRideThrough ? "" : "\n    ride-through: 0s")
      \(drain.map { "    drain: \($0)\n    safety: available" } ?? "")
      \(healthPort.map { "    health-port: \($0)" } ?? "")
      \(routes.isEmpty ? "" : "    routes: [ \(Self.quoted(routes)) ]")
      \(rules.isEmpty ? "" : "    rules: [ \(Self.quoted(rules)) ]")
      \(virtualRouter.map { "    virtual-mac: true\n    virtual-router: \($0)\n" } ?? "")
      \(probes.map { "    probes: \($0)\n" } ?? "")
      \(hooks.map { "    hooks: \($0)\n" } ?? "")
      \(services.map { "    services: \($0)\n" } ?? "")\
      \(provider.map { "    provider: \($0)\n" } ?? "")
      """
  }
}

/// A key of a key file, fresh for each test.
struct DaemonKey {
  /// The line in the file.
  let line: String

  init(id: UInt8) {
    line = "\(id) " + (0..<64).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
  }
}
