// Docs/Guide/BGP.md and the routed files of etc/examples, in networks that have their printed addresses.

import Control
import Drill
import Testbed
import Testing

@Suite("The guide to BGP", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct BGPGuideTests {
  let guide: Guide
  /// The text between backticks, for commands within sentences.
  var spans: [Substring] { guide.text.split(separator: "`") }

  init() throws { guide = try Guide("BGP.md") }

  @Test("The first file fails over behind either router", arguments: RoutingDaemon.Kind.allCases)
  func pair(kind: RoutingDaemon.Kind) throws {
    try Topology.run { lab in
      let (daemon, hosts, client) = try oneRouter(kind, in: lab)
      let cluster = try lab.start(try guide.block(with: "cluster:"), on: hosts)
      try cluster.settle()
      try cluster.wait(for: "alpha to serve") { lab.server(for: client) == "alpha" }
      let command = try #require(spans.first { $0.hasPrefix(kind == .bird ? "birdc " : "vtysh -c ") })
      let question = String(kind == .bird ? command.dropFirst("birdc ".count) : command.split(separator: "'")[1])
      #expect(try daemon.ask(question).contains("203.0.113.10/32"))
      try cluster.inject(.powerOff(hosts[0]))
      try cluster.wait(for: "beta to serve") { lab.server(for: client) == "beta" }
      #expect(daemon.paths(to: "203.0.113.10").contains("192.0.2.11"), "alpha's route is outbid, not expired")
    }
  }

  @Test("Either router spreads the anycast group over both nodes", arguments: RoutingDaemon.Kind.allCases)
  func anycast(kind: RoutingDaemon.Kind) throws {
    try Topology.run { lab in
      let (_, hosts, client) = try oneRouter(kind, in: lab)
      let setting = try #require(spans.first { $0.contains("hash_policy") })
      try lab.shell(on: lab.machines[0], "sysctl \(setting)")
      let head = try guide.block(with: "cluster:").split(separator: "groups:")[0]
      let groups = try guide.block(with: "mode: anycast")
      let cluster = try lab.start(String(head) + groups, on: hosts, serving: [.web, .unbound])
      try cluster.wait(for: "both to serve") {
        Set((0..<10).map { _ in lab.server(at: "203.0.113.53", for: client) ?? "" }) == ["alpha", "beta"]
      }
    }
  }

  @Test("In the fabric, the group leaves a node that does not reach the spine, and does not return at once")
  func fabric() throws {
    try Topology.run { lab in
      let fabric = try Fabric(in: lab)
      let cluster = try lab.start(try guide.block(with: "outbid:"), on: fabric.hosts)
      func awaitService(by name: String) throws {
        try cluster.wait(for: "\(name) to serve") { fabric.clients.allSatisfy { lab.server(for: $0) == name } }
      }
      try cluster.settle()
      try awaitService(by: "alpha")
      // Heartbeats still pass, so only the probe can move the group.
      let chain = "add table ip cut; add chain ip cut input { type filter hook input priority 0; }"
      try lab.shell(on: fabric.spine, "nft '\(chain); add rule ip cut input ip saddr 10.1.0.11 drop'")
      try awaitService(by: "beta")
      try lab.shell(on: fabric.spine, "nft delete table ip cut")
      try cluster.wait(for: "alpha to recover") { cluster.group(on: fabric.hosts[0])?.state == .backup }
      let hasReturned = MonotonicClock.wait(atMost: .seconds(12), every: .milliseconds(200)) {
        cluster.group(on: fabric.hosts[0])?.state == .master
      }
      #expect(!hasReturned)
      try cluster.inject(.powerOff(fabric.hosts[1]))
      try awaitService(by: "alpha")
      let sessions = try lab.shell(on: fabric.leaves[1], "ss -Htn state established dst 10.2.0.11 sport = 179")
      #expect(sessions.contains("10.2.0.11"), "beta's route is outbid, not expired")
    }
  }

  @Test("An example moves its VIP to the other subnet", arguments: ["bgp.yaml", "two-sites.yaml"])
  func example(name: String) throws {
    try Topology.run { lab in
      let isManual = name == "two-sites.yaml"
      let router = try lab.addRouter("router", loopback: "10.0.0.1")
      let nodes = [("alpha", "192.0.2.11"), ("beta", "198.51.100.12"), ("witness", "10.3.0.13")]
      let hosts = try nodes.prefix(isManual ? 3 : 2).map { try lab.addHost($0.0, addresses: [$0.1], behind: router) }
      let client = try lab.addHost("client", addresses: ["10.9.0.10"], behind: router)
      let plan = RouterPlan(neighbors: nodes.prefix(2).map { RouterPlan.Neighbor($0.1) })
      _ = try RoutingDaemon(.bird, configuration: plan.text(for: .bird), on: router, workspace: lab.workspace)
      let file = try Guide("../../etc/examples/" + name).text
      let cluster = try lab.start(file, on: hosts, serving: isManual ? [.web, .postgres] : [.web])
      let vip = isManual ? "203.0.113.20" : "203.0.113.10"
      try cluster.settle()
      try cluster.wait(for: "alpha to serve") { lab.server(at: vip, for: client) == "alpha" }
      try cluster.inject(.powerOff(hosts[0]))
      if isManual {
        try cluster.wait(for: "the move to wait") { cluster.group(on: hosts[1])?.pendingMove != nil }
        _ = try cluster.agent.client(of: hosts[1]).handover(group: "db", to: "beta")
      }
      try cluster.wait(for: "beta to serve") { lab.server(at: vip, for: client) == "beta" }
    }
  }

  /// The network of the first file, whose router runs the guide's configuration.
  private func oneRouter(_ kind: RoutingDaemon.Kind, in lab: Topology) throws -> (RoutingDaemon, [Host], Host) {
    let router = try lab.addRouter("router", loopback: "10.0.0.1")
    let alpha = try lab.addHost("alpha", addresses: ["192.0.2.11"], behind: router)
    let beta = try lab.addHost("beta", addresses: ["192.0.2.12"], behind: router)
    let client = try lab.addHost("client", addresses: ["10.9.0.10"], behind: router)
    let text = try guide.block(with: kind == .bird ? "template bgp" : "router bgp")
    return (try RoutingDaemon(kind, configuration: text, on: router, workspace: lab.workspace), [alpha, beta], client)
  }
}
