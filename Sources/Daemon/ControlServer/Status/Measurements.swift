// What is counted and measured, as the control socket tells it.

import Control
import Election
import Health
import Journal
import Probes
import System

/// What the parts on the heartbeat loop have measured.
package struct Measurements: Sendable {
  package var lateness = Histogram()
  package var failovers = Histogram()
  package var handovers = Histogram()
  package var additions = Histogram()
  package var removals = Histogram()
  package var refusedChanges: UInt64 = 0
}

extension StatsReport {
  /// - Parameter status: The report on the same snapshot.
  init(
    _ status: StatusReport,
    _ snapshot: Snapshot,
    _ tally: Tally,
    _ histories: [ProbeKey: ProbeHistory],
    _ services: [ServicesOfGroup] = []
  ) {
    let (measured, usage) = (snapshot.measurements, ProcessUsage.current)
    self.init(
      status: status,
      residentBytes: usage.residentBytes,
      processorSeconds: usage.processorSeconds,
      lateness: SpansReport(measured.lateness),
      failovers: SpansReport(measured.failovers),
      handovers: SpansReport(measured.handovers),
      additions: SpansReport(measured.additions),
      removals: SpansReport(measured.removals),
      refusedChanges: measured.refusedChanges,
      peers: snapshot.node.sessions.map { session in
        PeerStats(
          node: snapshot.settings.nodes[session.node].name,
          answeredSuspicions: session.closeCalls.count,
          longestSilence: session.closeCalls.longest(at: snapshot.node.time)
        )
      },
      transitions: tally.transitions.map { change, count in
        TransitionStats(group: change.group, to: .init(change.state), reason: change.reason, count: count)
      }.sorted { ($0.group, $0.to.rawValue, $0.reason) < ($1.group, $1.to.rawValue, $1.reason) },
      probes: status.groups.flatMap { group in
        group.probes.compactMap { probe in
          histories[ProbeKey(group: group.name, probe: probe.name)].map {
            ProbeStats(group: group.name, probe: probe.name, attempts: $0.attempts, failures: $0.failures)
          }
        }
      },
      hooks: tally.hooks.map { name, count in
        HookStats(group: name.group, hook: name.hook, runs: count.runs, failures: count.failures)
      }.sorted { ($0.group, $0.hook) < ($1.group, $1.hook) },
      services: services
    )
    rideThroughs = status.groups.filter { $0.rideThrough != nil }.map { group in
      let count: Tally.Outcomes? = tally.rideThroughs[group.name]
      return RideThroughStats(
        group: group.name,
        returned: count?.returned ?? 0,
        cutOff: count?.cutOff ?? 0,
        final: count?.final ?? 0
      )
    }
  }
}
