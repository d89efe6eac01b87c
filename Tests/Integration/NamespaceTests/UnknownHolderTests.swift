// A daemon starts alone while a host that is not in its configuration has the VIP.

import Control
import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite("An unknown host has the VIP")
  struct UnknownHolderTests {
    /// Gives the client a VIP, and starts alpha.
    private func start(_ pair: Cluster<DaemonPlan>, held: String = "10.77.0.100/24", after groups: Int = 0) throws {
      var plan = DaemonPlan()
      plan.pingsVIP = true
      if groups == 0 { plan.virtualAddresses = ["10.77.0.99/24", held] }
      let more = (0..<groups).map {
        "  web\($0 + 10): { virtual-addresses: [10.77.0.\($0 + 110)/24 on eth0], priority: { alpha: 2, beta: 1 } }\n"
      }
      for host in pair.hosts {
        try Files.write(plan.text(for: host, in: pair.lab) + "\n" + more.joined(), to: pair.configurationPath(on: host))
      }
      try pair.ip(pair.lab.clientNamespace, "addr", "add", held, "dev", "eth0", "nodad")
      try pair.start(on: pair.alpha)
    }

    private func expectWaiting(_ pair: Cluster<DaemonPlan>) throws {
      try pair.wait(for: "alpha to name the holder") { pair.group(on: pair.alpha)?.unknownHolder != nil }
      #expect(pair.group(on: pair.alpha)?.state == .backup)
    }

    @Test("The node waits until it hears a peer", arguments: ["10.77.0.100/24", "fd00:77::100/64"])
    func peer(vip: String) throws {
      try Cluster.inLab { pair in
        try start(pair, held: vip)
        try expectWaiting(pair)
        try pair.start(on: pair.beta)
        try pair.wait(for: "alpha to take over") { pair.group(on: pair.alpha)?.state == .master }
      }
    }

    @Test("The default router counts only if the VIP is its address", arguments: [true, false])
    func router(isVIP: Bool) throws {
      try Cluster.inLab { pair in
        try pair.ip(pair.lab.clientNamespace, "addr", "add", "10.77.0.253/24", "dev", "eth0")
        try pair.ip(pair.alpha.namespace, "route", "replace", "default", "via", isVIP ? "10.77.0.100" : "10.77.0.253")
        try start(pair)
        if isVIP { return try expectWaiting(pair) }
        try pair.wait(for: "alpha to take over") { pair.group(on: pair.alpha)?.state == .master }
      }
    }

    @Test("Of many groups, only the one whose VIP answers waits", arguments: [10, 29])
    func manyGroups(number: Int) throws {
      try Cluster.inLab { pair in
        try start(pair, held: "10.77.0.\(number + 100)/24", after: 20)
        let groups = { pair.status(of: pair.alpha)?.groups ?? [] }
        try pair.wait(for: "alpha to serve the others") { groups().count { $0.state == .master } >= 20 }
        #expect(groups().filter { $0.state != .master }.map(\.name) == ["web\(number)"])
      }
    }
  }
}
