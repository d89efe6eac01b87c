// What the judge can find wrong, and the words in which an exception says when that is expected.

/// A property or guarantee that a history breaks.
package struct Finding: Hashable, Sendable, CustomStringConvertible {
  package enum Symptom: String, Hashable, Sendable, CaseIterable {
    case unserved
    case deadService = "dead-service"
    case needlessMove = "needless-move"
    case needlessReset = "needless-reset"
    case placeLost = "place-lost"
    case connectionLost = "connection-lost"
    case drainLost = "drain-lost"
    case handoverUndone = "handover-undone"
    case hungClient = "hung-client"
    case extraMoves = "extra-moves"
    case restless
    case wrongCause = "wrong-cause"
    case falseOutage = "false-outage"
    case falseSplitBrain = "false-split-brain"
    case twoDespiteQuorum = "two-despite-quorum"
    case twoWithoutPartition = "two-without-partition"
    case notOne = "not-one"
    case notBest = "not-best"
    case lateFailback = "late-failback"

    /// Whether its extent is a time. Otherwise it is the number of moves in the history.
    var isTimed: Bool {
      [.unserved, .deadService, .falseOutage, .twoDespiteQuorum, .twoWithoutPartition, .lateFailback].contains(self)
    }

    package var property: String {
      switch self {
      case .unserved, .deadService: "Served"
      case .needlessMove, .needlessReset: "No needless move"
      case .placeLost, .connectionLost, .drainLost, .handoverUndone: "Place kept"
      case .hungClient: "Told"
      case .extraMoves, .restless: "Settles"
      case .wrongCause, .falseOutage, .falseSplitBrain: "Truthful"
      case .twoDespiteQuorum: "I1"
      case .twoWithoutPartition: "I2"
      case .notOne, .notBest, .lateFailback: "I3"
      }
    }
  }

  package let symptom: Symptom
  package let text: String
  package internal(set) var extent: Extent
  /// The circumstances of each of the history's faults, on each host and at each repetition.
  var faults: [[Set<Circumstance>]] = []
  /// Until when clients were neglected, if they were.
  var end: Int64 = .min
  /// Nil unless it is a lesser harm of several faults.
  package internal(set) var harm: Harm?
  /// The positions of the exceptions that excuse it.
  package internal(set) var excuses: [Int] = []

  init(_ symptom: Symptom, _ text: String, for time: Duration? = nil) {
    self.symptom = symptom
    self.text = text
    extent = Extent(time: time)
  }

  /// The text, with what an exception would have to state.
  var details: String {
    let words: [String] = faults.map { fault in
      Set(fault.map { $0.map(\.description).sorted().joined(separator: " ") }).sorted().joined(separator: " / ")
    }
    return "\(text) [\(extent)] [\(words.joined(separator: "; "))]"
  }

  package var description: String { "\(symptom.rawValue): \(text) [\(extent)]" }
}

/// A fact about a fault, the cluster that it hits, or the state that the cluster is in then.
package enum Circumstance: Hashable, Sendable, CustomStringConvertible {
  package enum Fact: String, Hashable, Sendable, CaseIterable {
    // The fault. A long one outlasts the default ride-through, and a brief one no more than five intervals.
    case long, brief, repeated, lasting, stalling
    /// It lasts no more than two intervals, so the agent's timers may be less than one interval late.
    case fleeting
    /// It hits the network, or only a probe can notice it.
    case network, probed
    /// It begins while a hook runs on its host, or within 3 s after one.
    case afterHook = "after-hook"
    /// It ends in the two ticks by which the kernel's lease may end before the agent's.
    case atLeaseEnd = "at-lease-end"
    // Its victim. With `shared`, all hosts have the fault.
    case master, standby, witness, drainer, shared
    case masterLast = "master-last"
    // The situation.
    case allUnhealthy = "all-unhealthy"
    /// The services failed at different times.
    case inTurn = "in-turn"
    case someUnhealthy = "some-unhealthy"
    case handedOver = "handed-over"
    /// The last handover was reported done while two hosts answered.
    case contestedHandover = "contested-handover"
    /// The victim's timeout has adapted to an earlier stall.
    case grownTimeout = "grown-timeout"
    /// The victim's agent has already died twice as the group's master in five minutes.
    case crashLoop = "crash-loop"
    case onSecond = "on-second"
    case maintenance, draining
    case nodeOff = "node-off"
    case sharedFailure = "shared-failure"
    // The settings.
    case thirdNode = "third-node"
    case secondPath = "second-path"
    case quorum, etcd, debounce, drain, weight, drop, role, bgp, timeout
    case failWhenFull = "fail-when-full"
    /// With `peers: either`, probes are at least as frequent as heartbeats.
    case quickRemoteProbes = "quick-remote-probes"
    case noPreempt = "no-preempt"
    case preemptDelay = "preempt-delay"
    case noRideThrough = "no-ride-through"
    case hooks
    case restartingHook = "restarting-hook"
    /// The restart takes longer than half of a hook's grace.
    case slowRestart = "slow-restart"
    case lateListener = "late-listener"
    /// The `backup` and `fault` hooks do what the `master` hook does.
    case backupHook = "backup-hook"
    case whenFinal = "when-final"
    case handoverOnly = "handover-only"
  }

  case kind(Fault.Kind)
  case fact(Fact)

  init?(_ word: String) {
    guard let known = Fault.Kind(rawValue: word).map(Self.kind) ?? Fact(rawValue: word).map(Self.fact) else {
      return nil
    }
    self = known
  }

  package var description: String {
    switch self {
    case .kind(let kind): kind.rawValue
    case .fact(let fact): fact.rawValue
    }
  }
}
