// Routes and rules that come and go with the addresses, with real daemons: through a handover, a death, a reload, and whatever
// others do to them.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Routes and rules of a group")
  struct DaemonRoutingTests {
    private static let address = Lab.virtualAddress
    private static let all = [
      "default via 10.77.0.9 dev eth0 table 100 proto 66 src 10.77.0.100",
      "10.1.0.0/16 via 10.77.0.9 dev eth0 proto 66 metric 50",
      "2001:db8:1::/48 dev eth0 proto 66 metric 1024 pref medium", "32765: from 10.77.0.100 lookup 100 proto 66",
    ]

    private static var plan: DaemonPlan {
      var plan = DaemonPlan()
      plan.routes = [
        "default via 10.77.0.9 src \(address) table 100", "10.1.0.0/16 via 10.77.0.9 metric 50", "2001:db8:1::/48",
      ]
      plan.rules = ["from \(address) table 100"]
      return plan
    }

    /// The routes and rules on a host that carry Baton's protocol number.
    private func routing(_ pair: Cluster<DaemonPlan>, _ host: Host) throws -> [String] {
      let tables = try [
        pair.ip(host.namespace, "-4", "route", "show", "table", "all"),
        pair.ip(host.namespace, "-6", "route", "show", "table", "all"), pair.ip(host.namespace, "rule"),
      ]
      return tables.flatMap { $0.split(separator: "\n") }.filter { $0.contains("proto 66") }
        .map { $0.split { $0 == " " || $0 == "\t" }.joined(separator: " ") }
    }

    private func expect(
      _ expected: [String],
      _ pair: Cluster<DaemonPlan>,
      on host: Host,
      sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
      var found: [String] = []
      try pair.wait(for: "\(expected) on \(host.name)", atMost: .seconds(10), sourceLocation: sourceLocation) {
        found = (try? routing(pair, host)) ?? []
        return found == expected
      }
    }

    @Test("A route through an interface without a virtual address follows that interface")
    func otherInterface() throws {
      var plan = DaemonPlan()
      plan.routes = ["10.90.0.0/16 dev side0"]
      try Cluster.settled(plan) { pair in
        let alpha = pair.alpha
        _ = try pair.ip(alpha.namespace, "link", "add", "side0", "type", "veth", "peer", "name", "side1")
        _ = try pair.ip(alpha.namespace, "link", "set", "side1", "up")
        for state in ["up", "down", "up"] {
          _ = try pair.ip(alpha.namespace, "link", "set", "side0", state)
          try pair.wait(for: "route and status to follow `\(state)`") {
            let isThere = (try? routing(pair, alpha))?.count == 1
            return isThere == (state == "up") && pair.group(on: alpha)?.warnings.isEmpty == isThere
          }
        }
      }
    }

    @Test("They are where the addresses are, through handovers, deaths and an orderly end")
    func moves() throws {
      try Cluster.settled(Self.plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        #expect(try routing(pair, alpha) == Self.all && routing(pair, beta) == [])
        #expect(pair.group(on: alpha)?.warnings == [])

        #expect(try pair.baton(alpha, "handover", "web").status == 0)
        #expect(try routing(pair, alpha) == [] && routing(pair, beta) == Self.all)

        // Otherwise the next agent would not know of the handover, and alpha would preempt it.
        try pair.wait(for: "beta to store the manual handover") {
          (try? Tool.run(["cat", pair.runtime(of: beta) + "/state.json"]))?.contains(#""handovers""#) == true
        }

        // The guardian cleans up, and the next agent finds nothing.
        let agent = try pair.agent(of: beta)
        kill(agent, SIGSTOP)
        try expect([], pair, on: beta)
        try expect(Self.all, pair, on: alpha)
        kill(agent, SIGKILL)
        // That was a hiccup, so beta gets the group back.
        try pair.waitUntilSettled(master: beta)
        try expect(Self.all, pair, on: beta)
        #expect(try pair.baton(beta, "handover", "web").status == 0)
        #expect(try routing(pair, beta) == [])

        // Without a guardian for a moment nothing changes.
        try pair.daemon(on: alpha).kill(.guardian)
        try pair.expectToLast("its routes stay") { (try? routing(pair, alpha)) == Self.all }

        try pair.end(alpha, by: SIGTERM)
        #expect(try routing(pair, alpha) == [] && routing(pair, beta) == Self.all)
      }
    }

    @Test("What is left when nobody was left to clean up goes at the next start, and what others put there stays")
    func leftovers() throws {
      var plan = Self.plan
      plan.preempt = false
      plan.allowsRideThrough = false
      try Cluster.settled(plan) { pair in
        let (alpha, beta) = (pair.alpha, pair.beta)
        try pair.ip(alpha.namespace, "route", "add", "10.9.0.0/16", "via", "10.77.0.9", "proto", "66")
        try pair.end(alpha, by: SIGKILL)
        #expect(try routing(pair, alpha).count == 5)
        try expect(Self.all, pair, on: beta)
        // Meanwhile some of it is not configured any more.
        plan.routes.removeLast()
        for host in pair.hosts { try pair.write(plan, on: host) }
        try pair.start(on: alpha)
        // Another cluster's, for example.
        try expect(["10.9.0.0/16 via 10.77.0.9 dev eth0 proto 66"], pair, on: alpha)
        #expect(pair.log(of: alpha).contains("of a previous run: route 2001:db8:1::/48 dev eth0"))
      }
    }

    @Test("What somebody removes is put back, and so is what an interface takes along")
    func repair() throws {
      try Cluster.settled(Self.plan) { pair in
        let alpha = pair.alpha
        let mark = try pair.mark()
        try pair.ip(alpha.namespace, "route", "flush", "table", "100")
        try pair.ip(alpha.namespace, "rule", "del", "from", Self.address, "table", "100")
        try pair.ip(alpha.namespace, "-6", "route", "flush", "proto", "66")
        try expect(Self.all, pair, on: alpha)
        try pair.wait(for: "the journal") { pair.events(of: alpha).count { $0.kind == "routes" } >= 3 }
        pair.expectSameMaster(since: mark)

        // The last hold on an interface that goes is the host's, and it comes back.
        try pair.ip(alpha.namespace, "link", "set", "eth0", "down")
        try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
        try pair.ip(alpha.namespace, "link", "set", "eth0", "up")
        try pair.waitUntilSettled(master: alpha)
        try expect(Self.all, pair, on: alpha)
        try expect([], pair, on: pair.beta)
      }
    }

    @Test("A reload adds, changes and removes them in place")
    func reload() throws {
      var plan = DaemonPlan()
      try Cluster.settled(plan) { pair in
        let mark = try pair.mark()
        for routes in [["10.1.0.0/16 via 10.77.0.9"], ["10.1.0.0/16 via 10.77.0.2", "10.2.0.0/16 dev eth0"], []] {
          plan.routes = routes
          for host in pair.hosts {
            try pair.write(plan, on: host)
            try pair.reload(host)
          }
          let expected = routes.map { route in
            route.replacing(" dev eth0", with: "") + " dev eth0 proto 66" + (route.contains("via") ? "" : " scope link")
          }
          try expect(expected, pair, on: pair.alpha)
          #expect(try routing(pair, pair.beta) == [])
        }
        pair.expectSameMaster(since: mark)
      }
    }

    @Test("A route that cannot be there is told, and the addresses are served without it")
    func refusal() throws {
      var plan = DaemonPlan()
      plan.routes = ["10.1.0.0/16 via 10.99.0.1", "10.2.0.0/16 via 10.77.0.9", "10.3.0.0/16 via 10.77.0.9"]
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        try pair.ip(alpha.namespace, "route", "add", "10.2.0.0/16", "via", "10.77.0.2")
        #expect(try pair.write(plan, on: alpha) == ())
        #expect(try pair.check(on: alpha).output.contains("the router `10.99.0.1` is in no network of this host"))
        for host in pair.hosts {
          try pair.write(plan, on: host)
          try pair.start(on: host)
        }
        try pair.waitUntilSettled(master: alpha)
        #expect(try routing(pair, alpha) == ["10.3.0.0/16 via 10.77.0.9 dev eth0 proto 66"])
        let warnings = try #require(pair.group(on: alpha)?.warnings)
        try #require(warnings.count == 2)
        for (index, code) in ["ENETUNREACH", "EEXIST"].enumerated() {
          let entry = "route \(plan.routes[index])"
          let event = try #require(pair.events(of: alpha).matching("routes", ["entry": entry]).first)
          #expect(event["cause"]?.hasPrefix(code) == true)
          #expect(warnings[index].hasPrefix(entry) && warnings[index].contains(code))
        }

        // Both recover by themselves.
        try pair.ip(alpha.namespace, "route", "del", "10.2.0.0/16")
        try pair.ip(alpha.namespace, "addr", "add", "10.99.0.2/24", "dev", "eth0")
        try pair.wait(for: "both routes") { pair.group(on: alpha)?.warnings == [] }
        #expect(
          try pair.ip(alpha.namespace, "route", "show", "10.2.0.0/16").contains("via 10.77.0.9 dev eth0 proto 66")
        )
      }
    }
  }
}
