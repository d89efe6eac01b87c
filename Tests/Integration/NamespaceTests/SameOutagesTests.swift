// Both hosts of a real pair report the same outages, each from its own journal.

import Control
import Drill
import FoundationEssentials
import Glibc
import Testbed
import Testing

@Suite("Outages on both hosts", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct SameOutagesTests {
  /// Waits until both hosts report so many outages that are over, with the same lengths and causes.
  private func outages(_ count: Int, of pair: Cluster<DaemonPlan>, since start: Timestamp)
    throws -> [AvailabilityReport.Outage]
  {
    func reported(on host: Host) -> [AvailabilityReport.Outage] {
      let text: String = (try? pair.baton(host, "report", "--json", "--since", "\(start)").output) ?? ""
      return ((try? JSONDecoder().decode([AvailabilityReport].self, from: Data(text.utf8))) ?? []).flatMap(\.outages)
    }
    var both: [[AvailabilityReport.Outage]] = []
    try pair.wait(for: "\(count) equal outages") {
      both = pair.hosts.map(reported)
      return both.allSatisfy { $0.count == count && $0.last?.until != nil }
        && both[0].map(\.seconds) == both[1].map(\.seconds) && both[0].map(\.cause) == both[1].map(\.cause)
    }
    return both[0]
  }

  @Test("A failed service, a failback, a crash and a stop")
  func mixed() throws {
    try Cluster.inLab { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      for host in pair.hosts {
        var plan = DaemonPlan()
        plan.probes =
          "{ app: { exec: [/usr/bin/test, '!', -e, \(host.directory)/broken], user: root, interval: 1s, "
          + "fast-interval: 300ms, timeout: 1s, fall: 3, rise: 1 } }"
        try pair.write(plan, on: host)
        try pair.start(on: host)
      }
      try pair.waitUntilSettled(master: alpha)
      let start: Timestamp = .now
      try Files.write("", to: alpha.directory + "/broken")
      let failed: AvailabilityReport.Outage = try outages(1, of: pair, since: start)[0]
      #expect(failed.seconds > 0.5 && failed.origin == .software && failed.cause.hasPrefix("probe app fails on alpha"))

      unlink(alpha.directory + "/broken")
      let failback: AvailabilityReport.Outage = try outages(2, of: pair, since: start)[1]
      #expect(failback.planned && failback.origin == .software)

      try pair.waitUntilSettled(master: alpha)
      try pair.end(alpha, by: SIGKILL)
      try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master }
      try pair.start(on: alpha)
      #expect(try outages(4, of: pair, since: start)[2].cause.hasPrefix("alpha fell silent"))

      try pair.waitUntilSettled(master: alpha)
      try pair.end(alpha, by: SIGTERM)
      try pair.start(on: alpha)
      #expect(try outages(6, of: pair, since: start)[4].cause.hasSuffix("the agent is shutting down"))
    }
  }

  @Test("A drill's mark, and when the standby last served, survive the end of an agent")
  func drill() throws {
    try Cluster.settled { pair in
      let (alpha, beta, start) = (pair.alpha, pair.beta, Timestamp.now)
      let lastServed = { (host: Host) in pair.group(on: host)?.member("beta")?.lastServed }
      #expect(lastServed(alpha) == nil)
      #expect(try pair.baton(alpha, "drill-mark", "--for", "5m", "unknown").status == 1)
      let group = try #require(pair.group(on: alpha)).name
      for host in pair.hosts { #expect(try pair.baton(host, "drill-mark", "--for", "5m", group).status == 0) }
      // The outage will be dated from the last heartbeat.
      try pair.exchange(2)
      try pair.end(alpha, by: SIGKILL)
      try pair.wait(for: "beta to take over") { pair.group(on: beta)?.state == .master }
      let serving = Timestamp.now
      try pair.start(on: alpha)
      #expect(try outages(2, of: pair, since: start).map(\.drill) == [true, true])
      try pair.waitUntilSettled(master: alpha)
      for host in pair.hosts {
        #expect(try pair.baton(host, "drill-mark", "--end").status == 0)
        #expect(lastServed(host) ?? start > serving)
      }

      let before = lastServed(beta)
      try pair.end(beta, by: SIGTERM)
      try pair.start(on: beta)
      try pair.waitUntilSettled(master: alpha)
      #expect(lastServed(beta) == before)
      _ = try pair.baton(alpha, "handover", group)
      #expect(try outages(3, of: pair, since: start).map(\.drill) == [true, true, false])
    }
  }

  @Test("A standby that restarts learns of an outage or an uncertain time that goes on", arguments: [false, true])
  func ongoing(isShared: Bool) throws {
    try Cluster.inLab { pair in
      var plan = DaemonPlan()
      let broken = pair.alpha.directory + "/broken"
      for host in pair.hosts {
        let file = isShared ? broken : host.directory + "/broken"
        plan.probes =
          "{ app: { exec: [/usr/bin/test, '!', -e, \(file)], user: root, interval: 500ms, fall: 1, rise: 1 } }"
        try pair.write(plan, on: host)
        try pair.start(on: host)
      }
      try pair.waitUntilSettled(master: pair.alpha)
      _ = try pair.baton(pair.beta, "maintenance", "on")
      try Files.write("", to: broken)
      func knows() -> Bool {
        let events = pair.events(of: pair.beta, since: 0)
        return isShared ? events.has("uncertain", ["node": "alpha"]) : events.has("outage", ["origin": "software"])
      }
      try pair.wait(for: "beta to be told") { knows() }
      // Until the notice is no longer repeated.
      try pair.exchange(10)
      try pair.end(pair.beta, by: SIGTERM)
      try pair.start(on: pair.beta)
      try pair.wait(for: "beta to be told again") { knows() }
    }
  }

  @Test("The outage of a large group includes the removal and the addition of its VIPs")
  func manyVIPs() throws {
    var plan = DaemonPlan()
    plan.virtualAddresses += (0..<1000).map { "10.78.\($0 / 250).\($0 % 250 + 1)/32" }
    try Cluster.settled(plan) { pair in
      let start: Timestamp = .now
      _ = try pair.client(of: pair.alpha).handover(group: "web", to: "beta")
      let outage: AvailabilityReport.Outage = try outages(1, of: pair, since: start)[0]
      let stats: StatsReport = try pair.client(of: pair.beta).stats()
      #expect(stats.handovers.seconds > stats.additions.seconds)
      // Only the delivery of two heartbeats lies between the two measurements.
      #expect(outage.seconds > stats.additions.seconds && outage.seconds > stats.handovers.seconds * 0.8)
    }
  }

  @Test("Handovers in quick succession are all there")
  func burst() throws {
    try Cluster.settled { pair in
      let start: Timestamp = .now
      for number in 0..<24 {
        _ = try pair.client(of: pair.alpha).handover(group: "web", to: pair.hosts[1 - number % 2].name)
        MonotonicClock.sleep(for: .milliseconds(50))
      }
      #expect(try outages(24, of: pair, since: start).allSatisfy { $0.planned && $0.seconds < 2 })
    }
  }

  @Test("Diagnose tells a host that is off from a firewall, and fails without a standby")
  func diagnosis() throws {
    try Cluster.settled { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      _ = try pair.baton(beta, "maintenance", "on")
      try pair.wait(for: "alpha to know") { pair.group(on: alpha)?.standbys.isEmpty == true }
      let alone: (status: Int, output: String) = try pair.diagnose(on: alpha)
      #expect(alone.status == 1 && alone.output.contains("FAIL  web: if alpha fails now, the VIPs go down"), "\(alone)")

      try pair.end(beta, by: SIGKILL)
      try pair.wait(for: "beta to be missed") { pair.peer(of: alpha)?.state == .dead }
      try pair.nft(
        beta,
        "add table inet wall; add chain inet wall in { type filter hook input priority 0; policy drop; }"
      )
      #expect(try pair.diagnose(on: alpha).output.contains("the host is up, but a firewall"))
      try pair.ip(beta.namespace, "link", "set", "eth0", "down")
      let off: String = try pair.diagnose(on: alpha).output
      #expect(off.contains("check its power") && !off.contains("firewall"), "\(off)")
    }
  }
}
