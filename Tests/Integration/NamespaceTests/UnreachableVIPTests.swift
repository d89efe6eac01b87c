// Real daemons behind a switch that drops what a host sends in the VIP's name.

import Base
import Control
import Drill
import Testbed
import Testing

extension Cluster where Plan == DaemonPlan {
  /// Has the switch drop frames as they enter a port, until `unfilter`.
  func filter(_ host: Host, _ matches: [String]) throws(DrillError) {
    let rules = matches.map { "iifname \(host.ports[0]) \($0) drop;" }.joined(separator: " ")
    let table = "table bridge spoofing { chain in { type filter hook prerouting priority 0; \(rules) }; }"
    try lab.shell(in: lab.networkSwitch.namespace, "nft '\(table)'")
  }

  func unfilter() throws(DrillError) {
    try lab.shell(in: lab.networkSwitch.namespace, "nft delete table bridge spoofing")
  }

  /// The frames that an anti-spoofing filter drops.
  static var spoofed: [String] {
    ["arp saddr ip \(Lab.virtualAddress)", "ip saddr \(Lab.virtualAddress)", "ip6 saddr \(Lab.virtualAddress6)"]
  }
}

@Suite("An unreachable VIP", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct UnreachableVIPTests {
  private typealias Pair = Cluster<DaemonPlan>

  private func titles(_ pair: Pair) -> [String] {
    pair.hosts.map { host in pair.status(of: host).map { Headline($0).title } ?? "" }
  }

  @Test("A handover to a filtered port fails on both nodes' status and report, moves nothing, and recovers")
  func handover() throws {
    try Pair.settled { pair in
      try pair.filter(pair.beta, Pair.spoofed)
      let moved = try pair.baton(pair.beta, "handover", "web", "--wait")
      #expect(moved.status == 1, "\(moved.output)")
      #expect(moved.output.contains("anti-spoofing"))
      let mark = try pair.mark()
      let finding = UnansweredVIPReport(address: Lab.virtualAddress, master: "beta", askedBy: "alpha")
      for host in pair.hosts {
        #expect(pair.group(on: host)?.unansweredVIP == finding)
        try pair.wait(for: "the uncertain time") { pair.events(of: host).has("uncertain", ["node": "beta"]) }
      }
      #expect(titles(pair) == ["Critical", "Critical"])
      #expect(try pair.baton(pair.alpha, "report").output.contains("web: at least "))

      try pair.unfilter()
      #expect(try pair.diagnose(on: pair.beta).status == 0)
      try pair.wait(for: "both to be healthy") { titles(pair) == ["Healthy", "Healthy"] }
      pair.expectSameMaster(since: mark)
    }
  }

  @Test("Maintenance fails for an IPv6 VIP, also where heartbeats take another link")
  func maintenance() throws {
    try Pair.inLab(paths: 2) { pair in
      var plan = DaemonPlan()
      plan.nodeAddresses = pair.hosts.map { [$0.addresses[1]] }
      plan.virtualAddresses = [Lab.virtualAddress6 + "/64"]
      try pair.lab.enableIPv6()
      try pair.filter(pair.beta, Pair.spoofed)
      try pair.startAndSettle(plan)
      let outcome = try pair.baton(pair.alpha, "maintenance", "on", "--wait")
      #expect(outcome.status == 1, "\(outcome.output)")
      #expect(pair.group(on: pair.beta)?.unreachableVIP?.address == Lab.virtualAddress6)
    }
  }

  @Test("An unanswered ping is only a note, and a network that keeps the nodes' ARP apart is no finding")
  func noVerdict() throws {
    try Pair.settled { pair in
      try pair.filter(pair.alpha, ["ip saddr \(Lab.virtualAddress)"])
      let diagnosis = try pair.diagnose(on: pair.alpha)
      #expect(diagnosis.status == 0, "\(diagnosis.output)")
      #expect(diagnosis.output.contains("note  web: beta gets no ping reply"), "\(diagnosis.output)")
      #expect(titles(pair) == ["Healthy", "Healthy"])

      for (host, peer) in zip(pair.hosts, pair.hosts.reversed()) {
        let mac = "\(peer.hardwareAddress)"
        try pair.ip(
          host.namespace,
          "neigh",
          "replace",
          peer.addresses[0],
          "lladdr",
          mac,
          "dev",
          "eth0",
          "nud",
          "permanent"
        )
      }
      try pair.filter(pair.beta, ["ether type arp"])
      let status = try #require(try pair.client(of: pair.alpha).checkVIPs())
      #expect(status.groups[0].unreachableVIP == nil)
    }
  }

  @Test("However many VIPs and commands there are, a standby asks at most four times a second")
  func rate() throws {
    var plan = DaemonPlan()
    plan.virtualAddresses = (100..<112).map { "10.77.0.\($0)/24" }
    try Pair.settled(plan) { pair in
      // The bucket holds four frames, so a fifth in one round, or a round too early, empties it.
      let match = "arp operation request arp daddr ip 10.77.0.100-10.77.0.111 counter"
      try pair.filter(pair.beta, [match + " limit rate over 4/second burst 4 packets counter"])
      for _ in 0..<3 { #expect(try pair.client(of: pair.alpha).checkVIPs()?.groups[0].unansweredVIP == nil) }
      let rules = try pair.lab.shell(in: pair.lab.networkSwitch.namespace, "nft list table bridge spoofing")
      let words = rules.split(separator: " ")
      let counts = zip(words, words.dropFirst()).filter { $0.0 == "packets" }.compactMap { Int($0.1) }
      #expect(counts.count == 2 && counts[0] >= 12 && counts[1] == 0, "\(rules)")
    }
  }
}
