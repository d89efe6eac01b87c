// A scenario: a seed, a cluster, and what happens to it, as text that people write, read and keep. What a seed draws by
// itself is the same kind of text, so every history that a swarm finds can be kept, cut down and run again.
//
//     # The host of the master dies.
//     nodes 2
//     interval 100ms
//
//     start a
//     start b
//     advance 3s
//     poweroff a
//     advance 1s
//     expect web on b
//     ----
//     a web: init → backup 0 → master 1
//     b web: init → backup 0 → master 2
//
// In a file, what the scenario led to once stands below `----`: the states of each group on each host, with their terms.

import Election
import Health
import Settings

/// One history's beginning and course.
package struct Scenario: Hashable, Sendable {
  package var seed: UInt64 = 1
  /// The cluster.
  package var plan = Plan()
  /// What happens, in order.
  package var commands: [Command] = []

  package init() {}

  /// The cluster as reloads have left it, if none was refused.
  var lastPlan: Plan {
    var last: Plan = plan
    for case .reload(_, let change) in commands { last.change(change) }
    return last
  }

  /// The line that ends a scenario in its file.
  package static let end = "----"

  /// What a file says that its scenario led to: the lines below the end.
  package static func kept(in text: String) -> [String] {
    let lines = text.split(separator: "\n").drop { $0 != end }
    return lines.dropFirst().map(String.init)
  }

  /// Reads a scenario, up to its end.
  package init(parsing text: String) throws(ScenarioError) {
    for (number, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
      if line == Self.end { break }
      let content = line.prefix { $0 != "#" }
      let trimmed = String(content).split(separator: " ").joined(separator: " ")
      guard !trimmed.isEmpty else { continue }
      if commands.isEmpty, readHeader(trimmed) { continue }
      guard let command = Command(parsing: trimmed) else {
        throw ScenarioError(line: number + 1, text: trimmed, problem: "not a command")
      }
      commands.append(command)
    }
    guard (2...Plan.names.count).contains(plan.nodes), (1...3).contains(plan.paths), plan.groups > 0 else {
      throw ScenarioError(line: 1, text: "nodes \(plan.nodes), paths \(plan.paths)", problem: "no such cluster")
    }
  }

  private mutating func readHeader(_ line: String) -> Bool {
    var words = Words(line)
    let copy = self
    switch words.take() {
    case "seed": seed = words.take().flatMap { UInt64($0) } ?? seed
    case "nodes": plan.nodes = words.number() ?? plan.nodes
    case "paths": plan.paths = words.number() ?? plan.paths
    case "interval": plan.interval = words.span() ?? plan.interval
    case "groups": plan.groups = words.number() ?? plan.groups
    case "addresses": plan.addresses = words.number() ?? plan.addresses
    case "spread": plan.isSpread = words.isOn() ?? plan.isSpread
    case "carrier-delay": plan.carrierDelay = words.span() ?? plan.carrierDelay
    case "preempt": plan.preempt = words.isOn() ?? plan.preempt
    case "preempt-delay": plan.preemptDelay = words.span() ?? plan.preemptDelay
    case "startup-delay": plan.startupDelay = words.span() ?? plan.startupDelay
    case "beats": plan.beats = max(words.number() ?? plan.beats, 1)
    case "ride-through": plan.rideThrough = words.span() ?? plan.rideThrough
    case "drain": plan.drain = words.span() ?? plan.drain
    case "bgp": plan.isRouted = words.isOn() ?? plan.isRouted
    case "routers": plan.routers = max(words.number() ?? plan.routers, 1)
    case "uncounted": plan.uncounted = words.hosts()
    case "anycast": plan.isAnycast = words.isOn() ?? plan.isAnycast
    case "manual": plan.manual = words.hosts()
    case "probes": plan.hasProbes = words.isOn() ?? plan.hasProbes
    case "default-probe": plan.defaultProbe = words.choice(Plan.DefaultProbe.self) ?? plan.defaultProbe
    case "host-check": plan.hostCheck = words.choice(Plan.HostCheck.self) ?? plan.hostCheck
    case "second-probe": plan.hasSecondProbe = words.isOn() ?? plan.hasSecondProbe
    case "fail-when-full": plan.failsWhenFull = words.isOn() ?? plan.failsWhenFull
    case "weight": plan.hasWeight = words.isOn() ?? plan.hasWeight
    case "debounce": plan.debounce = words.span() ?? plan.debounce
    case "final-hooks": plan.hasFinalHooks = words.isOn() ?? plan.hasFinalHooks
    case "master-hook": plan.hasMasterHook = words.isOn() ?? plan.hasMasterHook
    case "evidence": plan.evidence = words.choice(Databases.Evidence.self) ?? plan.evidence
    case "primary": plan.followsPrimary = words.isOn() ?? plan.followsPrimary
    case "peers": plan.peers = words.choice(PeerRule.self) ?? plan.peers
    case "when-all-fail": plan.whenAllFail = words.choice(GroupSettings.WhenAllFail.self) ?? plan.whenAllFail
    case "gate": plan.hasGate = words.isOn() ?? plan.hasGate
    case "fixed-timeout": plan.isTimeoutFixed = words.isOn() ?? plan.isTimeoutFixed
    case "default-heartbeat": plan.isHeartbeatDefault = words.isOn() ?? plan.isHeartbeatDefault
    case "ping-vip": plan.pingsVIP = words.isOn() ?? plan.pingsVIP
    case "hooks": plan.hasHooks = words.isOn() ?? plan.hasHooks
    case "quorum": plan.hasQuorum = words.isOn() ?? plan.hasQuorum
    case "mixed": plan.isMixed = words.isOn() ?? plan.isMixed
    case "arbiter":
      guard let loss = words.choice(ArbiterLoss.self) else { return false }
      plan.arbiterLoss = loss
    case "witness": plan.hasWitness = words.isOn() ?? plan.hasWitness
    default: return false
    }
    if words.isEmpty { return true }
    self = copy
    return false
  }

  /// The text that reads as this scenario.
  package var text: String {
    let standard = Plan()
    var lines = ["seed \(seed)", "nodes \(plan.nodes)"]
    if plan.paths != standard.paths { lines.append("paths \(plan.paths)") }
    lines.append("interval \(plan.interval.spelled)")
    if plan.groups != standard.groups { lines.append("groups \(plan.groups)") }
    if plan.addresses != standard.addresses { lines.append("addresses \(plan.addresses)") }
    if plan.isSpread { lines.append("spread on") }
    if plan.carrierDelay != standard.carrierDelay { lines.append("carrier-delay \(plan.carrierDelay.spelled)") }
    if plan.preempt != standard.preempt { lines.append("preempt off") }
    if plan.preemptDelay != standard.preemptDelay { lines.append("preempt-delay \(plan.preemptDelay.spelled)") }
    if plan.startupDelay != standard.startupDelay { lines.append("startup-delay \(plan.startupDelay.spelled)") }
    if plan.beats != standard.beats { lines.append("beats \(plan.beats)") }
    if let time = plan.rideThrough { lines.append("ride-through \(time.spelled)") }
    if let drain = plan.drain { lines.append("drain \(drain.spelled)") }
    if plan.isRouted { lines.append("bgp on") }
    if plan.routers != standard.routers { lines.append("routers \(plan.routers)") }
    if !plan.uncounted.isEmpty {
      lines.append("uncounted " + plan.uncounted.map { Plan.names[$0] }.joined(separator: " "))
    }
    if plan.isAnycast { lines.append("anycast on") }
    if !plan.manual.isEmpty { lines.append("manual " + plan.manual.map { Plan.names[$0] }.joined(separator: " ")) }
    if plan.hasProbes { lines.append("probes on") }
    if let probe = plan.defaultProbe { lines.append("default-probe \(probe.rawValue)") }
    if plan.debounce > .zero { lines.append("debounce \(plan.debounce.spelled)") }
    if plan.hasSecondProbe { lines.append("second-probe on") }
    if let check = plan.hostCheck { lines.append("host-check \(check.rawValue)") }
    if plan.failsWhenFull { lines.append("fail-when-full on") }
    if plan.hasWeight { lines.append("weight on") }
    if plan.followsPrimary { lines.append("primary on") }
    if plan.evidence != .uptime { lines.append("evidence \(plan.evidence.rawValue)") }
    if let peers = plan.peers { lines.append("peers \(peers.rawValue)") }
    if plan.whenAllFail != standard.whenAllFail { lines.append("when-all-fail \(plan.whenAllFail.rawValue)") }
    if !plan.hasGate { lines.append("gate off") }
    if plan.isTimeoutFixed { lines.append("fixed-timeout on") }
    if plan.isHeartbeatDefault { lines.append("default-heartbeat on") }
    if plan.pingsVIP { lines.append("ping-vip on") }
    if plan.hasHooks { lines.append("hooks on") }
    if plan.hasFinalHooks { lines.append("final-hooks on") }
    if plan.hasMasterHook { lines.append("master-hook on") }
    if plan.hasQuorum { lines.append("quorum on") }
    if plan.isMixed { lines.append("mixed on") }
    if plan.hasWitness { lines.append("witness on") }
    if let arbiter = plan.arbiterLoss { lines.append("arbiter \(arbiter.rawValue)") }
    return (lines + [""] + commands.map(\.description)).joined(separator: "\n") + "\n"
  }
}
