// Services that the other node asks over the network, with real daemons, real services and a packet filter between them.

import Control
import Drill
import Election
import Testbed
import Testing

extension BatonTests {
  @Suite("Asked by the other node")
  struct DaemonPeerTests {
    /// Gives a settled pair to a test in which each host's service passes both hosts' probes.
    private func settled(_ rule: String, _ body: (Cluster<DaemonPlan>) throws -> Void) throws {
      var plan = DaemonPlan()
      plan.probes =
        "{ http: { http: \"http://127.0.0.1/health\", interval: 200ms, timeout: 200ms, fall: 2, peers: \(rule) } }"
      try Cluster.inLab { pair in
        try pair.startServices()
        try pair.startAndSettle(plan)
        try pair.wait(for: "each to find the other's service well") {
          pair.hosts.allSatisfy { words(on: $0, pair) == ["passed"] }
        }
        try body(pair)
      }
    }

    /// The result of the other node's probe of the service on a host.
    private func words(on host: Host, _ pair: Cluster<DaemonPlan>) -> [String]? {
      pair.group(on: host)?.probes.first?.peers?.found.map(\.outcome.rawValue)
    }

    /// Refuses connections to the service's port that arrive on an interface of a host.
    private func refuse(over interface: String, on host: Host, _ pair: Cluster<DaemonPlan>) throws {
      try pair.nft(host, "add table inet wall_\(interface)")
      try pair.nft(host, "add chain inet wall_\(interface) in { type filter hook input priority -300; }")
      try pair.nft(
        host,
        "add rule inet wall_\(interface) in iifname \(interface) tcp dport \(Service.port) reject with tcp reset"
      )
    }

    private func allow(over interface: String, on host: Host, _ pair: Cluster<DaemonPlan>) throws {
      try pair.nft(host, "delete table inet wall_\(interface)")
    }

    @Test("either: a service that only its own host reaches loses the group, and gets it back")
    func either() throws {
      try settled("either") { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try refuse(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta to hold the group") { pair.group(on: beta)?.state == .master }
        let group = try #require(pair.group(on: alpha))
        #expect(group.state == .fault)
        #expect(group.reason == Reason.handedOverTo(node: "beta", cause: .probe).description)
        let probe = try #require(group.probes.first)
        #expect(probe.verdict == .passing && probe.peers?.verdict == .failing && probe.peers?.rule == .either)
        #expect(words(on: alpha, pair) == ["connection refused"])
        #expect(probe.peers?.found.map(\.node) == ["beta"])
        let found = pair.group(on: beta)?.nodes.first { $0.node == alpha.name }?.found
        #expect(found == [PeerProbeReport(name: "http", outcome: .init(rawValue: "connection refused"))])
        let note = "↳ probed from beta: connection refused, so it counts as failing (peers: either)"
        #expect(try pair.baton(alpha, "probes").output.contains(note))
        #expect(try pair.baton(beta, "probes").output.contains("↳ probed from here: http: connection refused"))
        for (host, key, other) in [(alpha, "by", "beta"), (beta, "of", "alpha")] {
          let events = pair.events(of: host).matching("probe", ["group": "web", "probe": "http", key: other])
          #expect(events.has("probe", ["verdict": "failing", "outcome": "connection refused"]))
        }
        try allow(over: "eth0", on: alpha, pair)
        try pair.waitUntilSettled(master: alpha)
      }
    }

    @Test("both: what one side alone finds moves nothing, what both find does")
    func both() throws {
      try settled("both") { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        let mark = try pair.mark()
        try refuse(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta's word") { words(on: alpha, pair) == ["connection refused"] }
        try pair.expectToLast("alpha holds the group") { pair.group(on: alpha)?.state == .master }
        try allow(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta to find it well again") { words(on: alpha, pair) == ["passed"] }
        try refuse(over: "lo", on: alpha, pair)
        try pair.wait(for: "alpha to find its own service sick") {
          pair.group(on: alpha)?.probes.first?.verdict == .failing
        }
        try pair.expectToLast("alpha holds the group") { pair.group(on: alpha)?.state == .master }
        #expect(pair.group(on: alpha)?.probes.first?.peers?.verdict == .passing)
        pair.expectSameMaster(since: mark)
        try refuse(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta to hold the group") { pair.group(on: beta)?.state == .master }
        // One host's passing probe is enough again.
        try allow(over: "lo", on: alpha, pair)
        try pair.waitUntilSettled(master: alpha)
      }
    }

    @Test("the word of an agent that is gone does not count")
    func gone() throws {
      try settled("either") { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try refuse(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta to hold the group") { pair.group(on: beta)?.state == .master }
        try pair.end(beta, by: 9)
        try pair.wait(for: "alpha to hold the group, alone") { pair.group(on: alpha)?.state == .master }
        #expect(words(on: alpha, pair) == ["unknown"])
      }
    }

    @Test("a reload that takes the key away stops asking, and the group goes by its own node again")
    func reload() throws {
      try settled("either") { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try refuse(over: "eth0", on: alpha, pair)
        try pair.wait(for: "beta to hold the group") { pair.group(on: beta)?.state == .master }
        var plan = DaemonPlan()
        plan.probes = "{ http: { http: \"http://127.0.0.1/health\", interval: 200ms, timeout: 200ms, fall: 2 } }"
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.reload(host)
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(pair.group(on: alpha)?.probes.first?.peers == nil)
      }
    }
  }
}
