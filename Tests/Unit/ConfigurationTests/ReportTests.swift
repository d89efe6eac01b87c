// What `baton check` says follows from a file.

import ConfigText
import Base
import ConfigFile
import Election
import Settings
import Testing

private func report(_ text: String) throws -> ConfigurationReport { ConfigurationReport(try parse(text)) }

@Test(arguments: ["5ms", "100ms", "1s", "60s"])
func `detection follows the formulas of the election`(interval: String) throws {
  let text = goodFile(replacing: "interval: 100ms", by: "interval: \(interval)")
  let detection = try report(text).detection
  let span = try DurationText.parse(interval)
  let timing = Timing(interval: span)
  #expect(detection.suspectAfter == timing.suspectAfter)
  #expect(detection.verdict == timing.detectionTime())
  #expect(detection.outage == timing.detectionTime() - span...timing.detectionTime())
  #expect(detection.verdictUnderLoss >= detection.verdict)
}

@Test func `a second path shortens detection under loss`() throws {
  let two = goodFile(replacing: "interval: 100ms", by: "interval: 1s")
  let one = two.replacing(", 198.51.100.11", with: "").replacing(", 198.51.100.12", with: "")
  // At 1 s the lease decides; what loss adds shows at the shortest interval.
  #expect(try report(one).detection.verdictUnderLoss == report(two).detection.verdictUnderLoss)
  let fast = { (text: String) in text.replacing("interval: 1s", with: "interval: 5ms") }
  #expect(try report(fast(two)).detection.verdictUnderLoss < report(fast(one)).detection.verdictUnderLoss)
}

@Test func `the higher priority wins, then the greater address`() throws {
  let byPriority = try #require(report(goodFile).groups.first)
  #expect(byPriority.ranking.map(\.node) == ["alpha", "beta"])
  let equal = goodFile(replacing: "{ alpha: 200, beta: 100 }", by: "{ alpha: 100, beta: 100 }")
  let byAddress = try #require(report(equal).groups.first)
  #expect(byAddress.ranking.map(\.node) == ["beta", "alpha"])
}

@Test(arguments: [
  ("weight: -120", ConfigurationReport.Effect.moves(from: "alpha", to: "beta")),
  ("weight: -100", .moves(from: "alpha", to: "beta")), ("weight: -99", .stays(on: "alpha", priority: 101)),
  ("on-failure: ineligible", .moves(from: "alpha", to: "beta")),
])
func `a probe's failure has the effect that its weight allows`(
  consequence: String,
  effect: ConfigurationReport.Effect
) throws {
  let probes = try #require(report(goodFile(replacing: "weight: -120", by: consequence)).groups.first).probes
  #expect(probes.last?.effect == effect)
}

@Test func `with nobody else a failing probe leaves the addresses unanswered`() throws {
  let text = goodFile(replacing: "{ alpha: 200, beta: 100 }", by: "{ alpha: 200 }")
  let probes = try #require(report(text).groups.first).probes
  #expect(probes.map(\.effect) == [.abandons(node: "alpha"), .stays(on: "alpha", priority: 80)])
}

@Test func `a verdict takes fall intervals, and the timeout on timeouts`() throws {
  let probes = try #require(report(goodFile).groups.first).probes
  #expect(probes.map(\.errorVerdict) == [.milliseconds(2100), .milliseconds(1550)])
  #expect(probes.map(\.hangVerdict) == [.milliseconds(3100), .milliseconds(2050)])
  #expect(probes.map(\.holdsConnection) == [true, false])
}

@Test func `the report reads as an answer`() throws {
  #expect(
    try report(goodFile).lines.joined(separator: "\n") == """
      Cluster web, as seen from alpha; the other node is beta

      Heartbeats  every 100 ms over 2 paths, UDP port 7112
      Detection   a peer is suspect after 150 ms of silence, and declared dead 181 ms after its last heartbeat
                  with 30 % packet loss: after 181 ms
                  later for ten minutes after a stall, unless `heartbeat.timeout` is set
      Failover    host crash, power loss: outage of 81 ms to 181 ms, plus a few ms to move the VIPs
                  agent killed: a few ms, because the guardian (watchdog process) notifies the peers
                  stop, handover, failback, or once a probe has failed: immediate handover
      Lease       a dead or hung master stops answering before a standby takes over
                  a heartbeat may be 72 ms late
                  if agent and guardian both die, the kernel removes the VIPs within 3.7 s
      Safety      available: a network partition can cause split brain, with a master on each side

      Group web
        VIP       192.0.2.10/24 on eth0
        VIP       2001:db8::10/64 on eth0
        master    alpha, priority 200
        standby   beta, priority 100
        failback  never: the current master keeps the group (preempt: false)
        drain     none, so every move resets connections: probe port may guard data that two hosts must not change at once
        hiccup    a master that is back within 3 s gets the group and keeps its connections
        probe     http: GET http://127.0.0.1:80/health, every 1 s
                  fails at once when its persistent connection breaks, within 2.1 s on errors, \
      within 3.1 s on timeouts
                  then the group moves from alpha to beta
                  a full service passes while clients come and go; behind a container's published port \
      only if it keeps the persistent connection
        probe     port: TCP 127.0.0.1:5432, every 500 ms
                  fails within 1.6 s on errors, within 2.1 s on timeouts
                  then the group moves from alpha to beta
                  a full service passes while clients come and go; behind a container's published port it fails
        all fail  the VIPs stay up if the master hears other nodes that are all unhealthy too; a lone master releases them
      """
  )
}

@Test func `a group without probes says what it does not notice`() throws {
  let text = """
    cluster: web
    key-file: key
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 }, gamma: { address: 192.0.2.13 } }
    groups:
      web:
        virtual-addresses: [192.0.2.10/24 on eth0]
        priority: { alpha: 3, gamma: 2, beta: 1 }
        preempt-delay: 10s
    """
  let lines = try report(text).lines
  #expect(lines.first == "Cluster web, as seen from alpha; the other nodes are beta, gamma")
  #expect(
    lines.drop { $0 != "Group web" } == [
      "Group web",
      "  VIP       192.0.2.10/24 on eth0",
      "  master    alpha, priority 3",
      "  standby   gamma, priority 2",
      "  standby   beta, priority 1",
      "  failback  after a higher-ranked node has been healthy for 10 s",
      "  hiccup    a master that is back within 3 s gets the group and keeps its connections",
      "  probes    none: host, link and agent failures cause a failover, but service failures do not",
    ]
  )
}

@Test(arguments: ["5ms", "10ms", "100ms", "1s", "60s"])
func `the old holder's last answer comes before a backup's first`(interval: String) throws {
  let lease = try report(goodFile(replacing: "interval: 100ms", by: "interval: \(interval)")).lease
  #expect(lease.slack > .zero)
  #expect(lease.earliestTakeover - lease.latestAnswer == lease.slack)
  #expect(try #require(lease.margin) > .zero)
}

@Test func `without a gate the report says what is left open`() throws {
  let lines = try report(goodFile(replacing: "realtime: true", by: "realtime: true\ngate: off")).lines
  #expect(lines.contains { $0.contains("gate: off") })
  #expect(lines.contains { $0.contains("up to 3.7 s later, with a risk of split brain until then") })
}

@Test func `an interval that is too short for the kernel's tick is refused, unless there is no gate`() throws {
  let file = goodFile(replacing: "interval: 100ms", by: "interval: 5ms")
  let check = { (text: String, tick: Duration) throws(ConfigurationErrors) in
    try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha", tick: tick)
  }
  #expect(try check(file, .milliseconds(4)).settings.isGated)
  let errors = #expect(throws: ConfigurationErrors.self) { try check(file, .milliseconds(10)) }
  #expect(
    errors?.diagnostics.map(\.description) == [
      "baton.yaml:3:24: error: at 5ms the lease gate would close between two heartbeats: this kernel counts time in "
        + "ticks of 10ms; use 16ms or more, or `gate: off`"
    ]
  )
  let off = file.replacing("realtime: true", with: "realtime: true\ngate: off")
  #expect(try !check(off, .milliseconds(10)).settings.isGated)
}

@Test func `a majority that cannot be is refused, and one that brings nothing is told`() throws {
  let complaints = { (witnesses: Int, also: String, interval: String) -> [String] in
    let more = (0..<witnesses).map { "  w\($0): { addresses: [192.0.2.2\($0), 198.51.100.2\($0)] }\n" }.joined()
    let text = goodFile.replacing("groups:\n", with: more + "groups:\n")
      .replacing("realtime: true", with: "realtime: true\nsafety: quorum\(also)")
      .replacing("100ms", with: interval)
    do throws(ConfigurationErrors) { return try parse(text).warnings.map(\.description) } catch {
      return error.diagnostics.map(\.description)
    }
  }
  #expect(complaints(1, "", "100ms") == [])
  #expect(
    complaints(0, "\ngate: off", "100ms") == [
      "baton.yaml:5:9: error: with two nodes, `quorum` needs both, so the failure of either takes the VIPs down; "
        + "add a third node with `role: witness` or an `arbiter`, or write `safety: available`",
      "baton.yaml:5:9: error: `quorum` needs the gate: without it, "
        + "a host whose agent hangs keeps answering on the minority side; "
        + "remove `gate: off`",
    ]
  )
  #expect(
    complaints(1, "", "5ms") == [
      "baton.yaml:3:24: error: at 5ms the lease could end before a majority has answered; use 10ms or more with "
        + "`safety: quorum`"
    ]
  )
  #expect(
    complaints(2, "", "100ms") == [
      "baton.yaml:5:9: warning: 4 nodes tolerate the loss of 1, no more than 3 nodes do; add one more as a witness, "
        + "or remove one"
    ]
  )
}
