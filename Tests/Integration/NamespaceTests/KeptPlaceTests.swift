// Tests that a serving master stays master, and that a stall lengthens a host's heartbeat timeout.

import Base
import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Keeping the place", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct KeptPlaceTests {
  /// Stops all processes of a host's daemon for twice the shortest timeout.
  private func stall(_ host: Host, in pair: Cluster<DaemonPlan>) throws {
    try pair.inject(.freeze(host), for: .milliseconds(1100))
  }

  /// Waits until the agents are old enough, since they ignore a stall in their first second.
  private func outgrowStart(_ pair: Cluster<DaemonPlan>) throws {
    try pair.wait(for: "both agents to settle in") {
      pair.hosts.allSatisfy { pair.status(of: $0)?.uptimeMilliseconds ?? 0 > 2_000 }
    }
  }

  @Test("The timeout grows after a stall, and the same stall then moves nothing")
  func timeoutGrows() throws {
    try Cluster.settled { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      try outgrowStart(pair)
      try stall(alpha, in: pair)
      try pair.wait(for: "a longer timeout") { pair.status(of: alpha)?.timeout.milliseconds ?? 0 > 1500 }
      try pair.waitUntilSettled(master: alpha)
      let status: StatusReport = try #require(pair.status(of: alpha))
      let timeout: TimeoutReport = status.timeout
      #expect(timeout.shortestMilliseconds == 525 && timeout.causeKind != nil && timeout.until != nil)
      #expect(try #require(status.takeoverTime(of: status.groups[0])) > .milliseconds(timeout.milliseconds))
      #expect(pair.peer(of: beta)?.timeoutMilliseconds ?? 0 >= timeout.milliseconds)
      #expect(pair.events(of: alpha).has("timeout"))
      let metric: String = "baton_heartbeat_timeout_lengthened{cluster=\"lab\",cause=\"late\"}"
      #expect(try pair.baton(alpha, "metrics").output.contains(metric))

      let mark: ClusterMark = try pair.mark()
      try stall(alpha, in: pair)
      try pair.exchange(3)
      pair.expectSameMaster(since: mark)
    }
  }

  @Test("A standby's lost link lengthens no timeout, and leaves no socket that counts frames")
  func standbyOffline() throws {
    try Cluster.settled { pair in
      try outgrowStart(pair)
      try pair.ip(pair.beta.namespace, "link", "set", "eth0", "down")
      func countsFrames() -> Bool {
        let sockets = try? Tool.run(["ip", "netns", "exec", pair.beta.namespace, "cat", "/proc/net/packet"])
        return sockets?.contains(" 0003 ") == true
      }
      try pair.wait(for: "beta to count frames") { countsFrames() }
      try pair.wait(for: "beta to be missed") { pair.peer(of: pair.alpha)?.state == .dead }
      try pair.ip(pair.beta.namespace, "link", "set", "eth0", "up")
      try pair.waitUntilSettled(master: pair.alpha)
      try pair.exchange(3)
      for host in pair.hosts { #expect(try #require(pair.status(of: host)).timeout.causeKind != .silence) }
      // The check of the VIP has such a socket too, for a moment.
      try pair.wait(for: "beta to stop counting", atMost: .seconds(1)) { !countsFrames() }
    }
  }

  @Test("A standby that stalls more often than the master's timeout still takes over")
  func busyStandby() throws {
    try Cluster.settled { pair in
      try outgrowStart(pair)
      for host in pair.hosts {
        try stall(host, in: pair)
        try pair.wait(for: "a longer timeout") { pair.status(of: host)?.timeout.milliseconds ?? 0 > 1500 }
        try pair.waitUntilSettled(master: pair.alpha)
      }
      try pair.inject(.kill(pair.alpha))
      for _ in 1...20 where pair.group(on: pair.beta)?.state != .master {
        try pair.inject(.freeze(pair.beta), for: .milliseconds(650))
        usleep(600_000)
      }
      #expect(pair.group(on: pair.beta)?.state == .master)
    }
  }

  @Test("A drill's stall lengthens no timeout, and its kills bar no node")
  func drilled() throws {
    try Cluster.settled { pair in
      try outgrowStart(pair)
      for host in pair.hosts { #expect(try pair.baton(host, "drill-mark", "--for", "5m", "web").status == 0) }
      let before: [UInt64] = try pair.hosts.map(pair.lastEvent)
      try stall(pair.alpha, in: pair)
      try pair.wait(for: "a takeover") { pair.events(of: pair.beta, since: before[1]).has("ride-through") }
      try pair.waitUntilSettled(master: pair.alpha)
      try pair.exchange(3)
      for (host, event) in zip(pair.hosts, before) {
        #expect(try !pair.journal(of: host, since: event).has("timeout"))
      }
      for _ in 1...3 {
        try killAgent(of: pair.alpha, in: pair)
        try pair.waitUntilSettled(master: pair.alpha)
      }
      let events: [EventRecord] = try pair.journal(of: pair.beta, since: before[1])
      #expect(!events.has("timeout") && !events.has("ride-through", ["cause": "barred"]))
    }
  }

  private func killAgent(of host: Host, in pair: Cluster<DaemonPlan>) throws {
    let agent: pid_t = try pair.agent(of: host)
    kill(agent, SIGKILL)
    try pair.wait(for: "a new agent") { pair.status(of: host).map { $0.lease.agent != Int(agent) } == true }
  }

  @Test("A manual handover outlasts a restart of either node and a kill of the master's agent")
  func handoverLasts() throws {
    try Cluster.settled { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      func expectToStay() throws {
        try pair.waitUntilSettled(master: beta)
        try pair.expectToLast("beta has the group by the handover") {
          pair.isHeld(by: beta)
            && pair.hosts.allSatisfy { pair.group(on: $0)?.manualHandover?.failbackTo == "alpha" }
        }
      }
      #expect(try pair.baton(alpha, "handover", "web").status == 0)
      try pair.end(alpha, by: SIGTERM)
      #expect(pair.group(on: beta)?.manualHandover?.failbackTo == "alpha")
      try pair.start(on: alpha)
      try expectToStay()
      try killAgent(of: beta, in: pair)
      try expectToStay()
      try pair.end(beta, by: SIGTERM)
      try pair.wait(for: "alpha to serve") { pair.group(on: alpha)?.state == .master }
      try pair.start(on: beta)
      try expectToStay()

      let client = pair.client(of: beta)
      #expect(throws: ControlError.self) { try client.ask(.resumeFailback(group: "wbe")).eventRecords() }
      #expect(try client.ask(.resumeFailback(group: "web")).eventRecords().isEmpty)
      try pair.waitUntilSettled(master: alpha)
      #expect(pair.group(on: alpha)?.manualHandover == nil)
    }
  }

  @Test("A drain outlasts a stall of the draining host")
  func drainLasts() throws {
    try Cluster.draining({ $0.preempt = true }) { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.expectAlive(old)
      try stall(pair.alpha, in: pair)
      try pair.exchange(3)
      try pair.expectAlive(old)
      #expect(try !pair.journal(of: pair.alpha).has("draining", ["phase": "ended"]))
      #expect(pair.group(on: pair.alpha)?.master == "beta")
    }
  }

  @Test("A standby that is cut off moves nothing, and no outage is reported")
  func standbyCutOff() throws {
    try Cluster.settled { pair in
      let (alpha, beta) = (pair.alpha, pair.beta)
      // The switch's own IPv6 stack would go on sending frames to the standby.
      let silence = "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6"
      try Tool.run(["ip", "netns", "exec", pair.lab.networkSwitch.namespace, "sh", "-c", silence])
      // Only frames on the master's side show that the trouble was the standby's.
      let connections = try Load(.checked(to: [Lab.virtualAddress]), in: pair)
      defer { connections.end() }
      try pair.wait(for: "the list") { pair.group(on: beta)?.connections?.listed == connections.count }
      let before: [UInt64] = try pair.hosts.map(pair.lastEvent)
      try pair.inject(.powerOff(beta))
      try pair.wait(for: "beta to stand in") { pair.has(Lab.virtualAddress, beta) }
      // Each side needs three heartbeats to tell whether it receives anything.
      MonotonicClock.sleep(for: .milliseconds(1500))
      try pair.heal()
      try pair.wait(for: "beta to know") { pair.events(of: beta).has("ride-through", ["phase": "cut-off"]) }
      try pair.waitUntilSettled(master: alpha)
      try pair.exchange(5)
      #expect(try !pair.journal(of: alpha, since: before[0]).has("transition"))
      for (host, event) in zip(pair.hosts, before) {
        #expect(try !pair.journal(of: host, since: event).has("outage"))
      }
      #expect(connections.finish().finished == connections.count)
    }
  }
}
