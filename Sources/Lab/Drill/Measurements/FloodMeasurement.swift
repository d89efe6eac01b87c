// Checks that floods of invalid datagrams cost a pair CPU time, but no takeover and no lease.

import Base
import Control
import Election
import Settings
import Testbed

/// Floods both hosts of a pair with each kind of datagram, with slow and quick heartbeats, with real-time priority and without.
package struct FloodMeasurement: Sendable {
  let agent: Baton
  /// How many datagrams each host gets in a second.
  package var rate = 50_000
  /// How long each flood lasts.
  package var duration: Duration = .seconds(10)
  package var kinds = FloodKind.allCases

  package init(agent: Baton) { self.agent = agent }

  private static let intervals: [Duration] = [.milliseconds(10), .milliseconds(100)]
  private static let mostRuns = 4

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    var findings: [Finding] = []
    for interval in Self.intervals {
      for realtime in [false, true] {
        var plan = ClusterPlan(interval: interval)
        plan.fixTimeout()
        plan.realtime = realtime
        plan.probes = false
        for kind in kinds {
          narrate("flood: \(kind.rawValue), heartbeats every \(interval.readable)\(realtime ? ", realtime" : "")")
          findings.append(try judge(kind, plan, workspace, narrate))
        }
      }
    }
    return findings
  }

  /// Runs a flood, and repeats it if the machine itself stalled for longer than the lease's margin.
  private func judge(_ kind: FloodKind, _ plan: ClusterPlan, _ workspace: Workspace, _ narrate: (String) -> Void)
    throws(DrillError) -> Finding
  {
    let margin = Timing(interval: plan.interval).gateMargin(tick: Timing.kernelTick)
    var result = try flood(kind, plan, workspace)
    var runs = 1
    while kind != .nothing, !result.isHarmless, result.pause > margin, runs < Self.mostRuns {
      narrate("not judged yet, because this machine was busy (\(result.text)); once more")
      result = try flood(kind, plan, workspace)
      runs += 1
    }
    return Finding(
      subject: "\(kind.rawValue), \(plan.interval.readable)\(plan.realtime ? ", realtime" : "")",
      measured: result.text + (runs > 1 ? "; run \(runs)" : ""),
      budget: kind == .nothing ? "" : "0 takeovers, 0 leases lost",
      passed: kind == .nothing ? nil : result.isHarmless,
      figures: [
        "takeovers": Double(result.takeovers), "leasesLost": Double(result.losses), "rate": result.rate,
        "masterPercent": result.shares.first ?? 0, "backupPercent": result.shares.last ?? 0,
        "pause": result.pause.milliseconds, "runs": Double(runs),
      ]
    )
  }

  private struct Outcome {
    let takeovers: Int
    let losses: Int
    /// The processor time of each agent, in percent of a core.
    let shares: [Double]
    /// How many datagrams each host got in a second.
    let rate: Double
    /// The longest time in which a processor stalled.
    let pause: Duration

    var isHarmless: Bool { takeovers == 0 && losses == 0 }

    var text: String {
      "\(takeovers) takeovers, \(losses) leases lost; \(shares.map(ResourceUse.hundredths).joined(separator: " and ")) % "
        + "of a core at \(Int(rate)) a second; longest pause \(Int(pause.milliseconds)) ms"
    }
  }

  private func flood(_ kind: FloodKind, _ plan: ClusterPlan, _ workspace: Workspace) throws(DrillError) -> Outcome {
    // Agents that have lost a lease hold back for a while, so each flood gets fresh agents.
    let cluster = try Cluster(agent: agent, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    let hosts = cluster.hosts
    var datagrams: [String: [[UInt8]]] = [:]
    for host in hosts {
      let other = host == cluster.alpha ? cluster.beta : cluster.alpha
      let heartbeat = try HeartbeatTap.record(from: kind == .reflected ? host : other, in: cluster.lab)
      datagrams[host.addresses[0]] = kind.datagrams(from: heartbeat)
    }
    if kind == .formerReplay {
      for host in hosts {
        try cluster.daemon(on: host).end()
        try cluster.start(on: host)
      }
      try cluster.settle()
    }
    let before = hosts.map { (changes: agent.stateChanges(on: $0), event: lastEvent(of: $0)) }
    let families = cluster.orderedDaemons.map(\.family)
    let used = families.map(ResourceUse.processorTime)
    let began = MonotonicClock.now
    let processors = try ProcessorWatch(before: Precedence.realtimeAgents)
    let sent = Result { () throws(DrillError) in
      try Flood.send(datagrams, rate: kind == .nothing ? 0 : rate, for: duration, in: cluster.lab)
    }
    let pause = try processors.stop().longest
    let flood = try sent.get()
    let span = (MonotonicClock.now - began).milliseconds * 1_000_000
    let shares = zip(families, used).map { Double(ResourceUse.processorTime(of: $0) &- $1) / span * 100 }
    // A lease lost at the end shows a little later.
    MonotonicClock.sleep(for: plan.interval * 3)
    let takeovers = zip(hosts, before).map { agent.stateChanges(on: $0) - $1.changes }.max() ?? 0
    let losses = zip(hosts, before).reduce(0) { $0 + leasesLost(on: $1.0, since: $1.1.event) }
    return Outcome(takeovers: takeovers, losses: losses, shares: shares, rate: flood.rate, pause: pause)
  }

  private func lastEvent(of host: Host) -> UInt64 { (try? agent.client(of: host).events())?.last?.sequence ?? 0 }

  private func leasesLost(on host: Host, since event: UInt64) -> Int {
    let events = (try? agent.client(of: host).events(since: event, limit: ControlProtocol.maximumEventLimit)) ?? []
    return events.count(where: \.isForcedStepDown)
  }
}

extension EventRecord {
  /// Whether a master gave up a group unplanned, which here means that it lost its lease. The event `lease` is not
  /// enough, because it appears only if the kernel noticed first.
  var isForcedStepDown: Bool { transition?.from == .master && transition?.isPlanned == false }
}
