// What a node has counted and measured since its agent began, beside how things stand: made for Prometheus and for the page,
// which show more than a moment. The same rules hold as for StatusReport: keys are added, never renamed or removed.

import Base

/// The answer to `stats`. Whatever counts begins at 0 with the agent.
package struct StatsReport: Codable, Hashable, Sendable {
  /// How things stood when the numbers were read.
  package var status: StatusReport
  /// The agent's memory that is resident.
  package var residentBytes: Int64
  /// The processor time that the agent has used.
  package var processorSeconds: Double
  /// How late the timers of the heartbeat loop fired.
  package var lateness: SpansReport
  /// From the last word of a master that died until this node has announced each VIP.
  package var failovers: SpansReport
  /// From the old master's removal of its first VIP until this node has announced each VIP.
  package var handovers: SpansReport
  /// How long the kernel took to add a group's addresses, its queue included.
  package var additions: SpansReport
  /// The same for removing them.
  package var removals: SpansReport
  /// How often the kernel refused to add or remove addresses.
  package var refusedChanges: UInt64
  /// The other nodes, in the order of the configuration.
  package var peers: [PeerStats]
  /// How often groups changed their state on this node, by what they became and why.
  package var transitions: [TransitionStats]
  /// The probes that this node runs.
  package var probes: [ProbeStats]
  /// The hooks of this node that have run.
  package var hooks: [HookStats]
  /// The virtual services of this node.
  package var services: [ServicesOfGroup]
  /// The groups that have ride-through.
  package var rideThroughs: [RideThroughStats] = []

  package init(
    status: StatusReport,
    residentBytes: Int64,
    processorSeconds: Double,
    lateness: SpansReport,
    failovers: SpansReport,
    handovers: SpansReport,
    additions: SpansReport,
    removals: SpansReport,
    refusedChanges: UInt64,
    peers: [PeerStats],
    transitions: [TransitionStats],
    probes: [ProbeStats],
    hooks: [HookStats],
    services: [ServicesOfGroup] = []
  ) {
    self.services = services
    self.status = status
    self.residentBytes = residentBytes
    self.processorSeconds = processorSeconds
    self.lateness = lateness
    self.failovers = failovers
    self.handovers = handovers
    self.additions = additions
    self.removals = removals
    self.refusedChanges = refusedChanges
    self.peers = peers
    self.transitions = transitions
    self.probes = probes
    self.hooks = hooks
  }
}

/// How long something took, many times.
package struct SpansReport: Codable, Hashable, Sendable {
  /// How many of them took no longer than this.
  package struct Bucket: Codable, Hashable, Sendable {
    package var seconds: Double
    package var count: UInt64
  }

  package var count: UInt64
  /// Their sum.
  package var seconds: Double
  /// In ascending order. Samples above the last bucket appear only in `count`.
  package var buckets: [Bucket]

  package init(_ histogram: Histogram) {
    count = histogram.count
    seconds = histogram.sum.inSeconds
    buckets = histogram.cumulative.map { Bucket(seconds: $0.bound.inSeconds, count: $0.count) }
  }
}

/// How near this node has come to giving a live peer up.
package struct PeerStats: Codable, Hashable, Sendable {
  /// The peer's name.
  package var node: String
  /// How often it was suspected to be dead and then answered.
  package var answeredSuspicions: UInt64
  /// The longest of its silences that ended well in the last 5 to 10 minutes, as a share of the detection time: 0 when it was
  /// never suspected, and 1 would have been a false alarm.
  package var longestSilence: Double

  package init(node: String, answeredSuspicions: UInt64, longestSilence: Double) {
    self.node = node
    self.answeredSuspicions = answeredSuspicions
    self.longestSilence = longestSilence
  }
}

/// How often a group has come to a state for one kind of reason.
package struct TransitionStats: Codable, Hashable, Sendable {
  package var group: String
  /// The new state.
  package var to: GroupReport.State
  /// The kind of reason, such as `master dead`.
  package var reason: String
  package var count: UInt64

  package init(group: String, to: GroupReport.State, reason: String, count: UInt64) {
    self.group = group
    self.to = to
    self.reason = reason
    self.count = count
  }
}

package struct ProbeStats: Codable, Hashable, Sendable {
  package var group: String
  package var probe: String
  /// Attempts that have ended, and failures among them.
  package var attempts: UInt64
  package var failures: UInt64

  package init(group: String, probe: String, attempts: UInt64, failures: UInt64) {
    self.group = group
    self.probe = probe
    self.attempts = attempts
    self.failures = failures
  }
}

package struct HookStats: Codable, Hashable, Sendable {
  package var group: String
  package var hook: String
  /// Runs that have ended, or whose time was up, and failures among them.
  package var runs: UInt64
  package var failures: UInt64

  package init(group: String, hook: String, runs: UInt64, failures: UInt64) {
    self.group = group
    self.hook = hook
    self.runs = runs
    self.failures = failures
  }
}
