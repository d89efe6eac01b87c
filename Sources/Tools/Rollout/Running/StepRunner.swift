// Carries out a plan, and waits after each step until the daemons confirm it. Nothing is decided here.

import Base
import Health
import Settings

/// What the operator has asked of a run.
package struct RolloutOptions: Sendable {
  package var isDryRun: Bool = false
  /// Whether to go on although the change introduces a hazard, VIPs go down for a moment, or a host stops being eligible.
  package var isForced: Bool = false
  /// How long each effect is waited for.
  package var timeout: Duration = .seconds(30)
  package var skipped: Set<String> = []
  /// The nodes that the command line names, all of which must exist.
  package var named: Set<String> = []
  /// Identifies this run's operator to another run that finds a host locked.
  package var owner: String = ""
  /// The permissions of the operator's file.
  package var access = FileAccess(mode: 0o644)
  /// The operator's ssh session on this machine.
  package var session: LoginSession?

  package init() {}
}

/// Carries out steps on the hosts.
struct StepRunner {
  let fleet: Fleet
  let console: any Console
  let options: RolloutOptions
  /// How the hosts were before the first step.
  let before: ClusterState
  /// While an old file is put back, a host is not asked to be any healthier than it is.
  var isRollback: Bool = false
  var keyAccess: FileAccess = .rootOnly
  let latest = LatestReports()

  /// A daemon gives up reading its files after this time.
  private static let loadTimeout: Duration = .seconds(10)
  /// A changed probe that fails this many times in a row fails the step.
  private static let probeAttempts: Int = 3
  /// The pause before damage is checked again. Reports are read one after another, and may catch a move halfway.
  private static let secondLook: Duration = .milliseconds(250)
  /// Shorter waits are routine, and are not mentioned.
  private static let quietWait: Duration = .seconds(2)

  /// - Parameter willRun: Is told of each step before it begins.
  func run(_ rounds: [Round], willRun: (Step, _ round: Int) -> Void = { _, _ in }) throws(RolloutError) {
    let steps: [Step] = rounds.flatMap(\.steps)
    let total: Int = steps.count
    var number: Int = 0
    var access = AccessGuard(self)
    if !isRollback { try access.adopt() }
    var moves = try MoveGuard(self, steps: steps)
    for (index, round) in rounds.enumerated() {
      for step in round.steps {
        number += 1
        console.say("[\(number)/\(total)] \(step.text)")
        willRun(step, index)
        if isRollback {
          try perform(step)
        } else {
          try moves.attempt(step) { () throws(RolloutError) in
            try access.attempt(step, isLast: number == total) { () throws(RolloutError) in
              try perform(step, after: steps.prefix(number - 1))
            }
          }
        }
      }
      try settle(round) { RoundVerification(round: round, before: before).shortfall($0) }
    }
    moves.caveats.forEach(console.say)
  }

  /// Waits until nothing is amiss in what the members of a round report.
  func settle(_ round: Round, _ shortfall: ([String: DaemonState]) -> String?) throws(RolloutError) {
    try watch(round.members) { shortfall($0) }
  }

  /// Waits until every group that was served is served again, and nothing else is amiss.
  func watch(after step: Step, _ shortfall: (DaemonState?) -> String? = { _ in nil }) throws(RolloutError) {
    var outages: OutageCheck? = isRollback || options.isForced ? nil : OutageCheck(step, before: before)
    try watch(Set(before.hosts.keys), started: step.action == .start ? step.node : nil) {
      (reports: [String: DaemonState]) throws(RolloutError) -> String? in
      let outage: String? = try outages?.shortfall(reports, at: console.now)
      return outage ?? shortfall(reports[step.node])
    }
  }

  /// Waits until `shortfall` finds nothing in the reports of these nodes. Fails early if they show damage.
  private func watch(
    _ nodes: Set<String>,
    started: String? = nil,
    _ shortfall: ([String: DaemonState]) throws(RolloutError) -> String?
  ) throws(RolloutError) {
    let check = DamageCheck(before: before, isForced: options.isForced, started: started)
    try wait { () throws(RolloutError) -> String? in
      var reports: [String: DaemonState] = try daemons(nodes)
      if !isRollback, check.damage(in: reports) != nil {
        sleep(Self.secondLook)
        reports = try daemons(nodes)
        if let damage = check.damage(in: reports) { throw RolloutError(.failed, damage) }
      }
      return try shortfall(reports)
    }
  }

  func daemons(_ nodes: some Sequence<String>) throws(RolloutError) -> [String: DaemonState] {
    var found: [String: DaemonState] = [:]
    for node in nodes {
      guard let place = before.hosts[node]?.place else { continue }
      found[node] = try latest.report(of: node, on: try fleet.host(node), at: place)
    }
    return found
  }

  func sleep(_ span: Duration) {
    console.sleep(span)
    latest.discard()
  }

  private func wait(
    atMost timeout: Duration? = nil,
    hint: String? = nil,
    _ shortfall: () throws(RolloutError) -> String?
  ) throws(RolloutError) {
    let began: Duration = console.now
    var pause: Duration = .milliseconds(50)
    var mentioned: Set<String> = []
    while let problem = try shortfall() {
      let waited: Duration = console.now - began
      let left: Duration = (timeout ?? options.timeout) - waited
      guard left > .zero else { throw RolloutError(.failed, problem, hint: hint) }
      if waited >= Self.quietWait, mentioned.insert(problem).inserted {
        console.say("Waiting up to \(left.components.seconds + 1) s, because \(problem)")
      }
      sleep(pause)
      pause = min(pause * 2, .milliseconds(500))
    }
  }

  func perform(_ step: Step, after earlier: ArraySlice<Step> = []) throws(RolloutError) {
    let (host, place): (any RemoteHost, DaemonLocation) = (try fleet.host(step.node), step.host.place)
    defer { latest.discard() }
    if step.action == .stop || step.action == .restart, !options.isForced {
      // Whether VIPs would go down is never judged by an earlier report.
      latest.discard()
      try wait(hint: "`baton status` says why; --force accepts the outage") { () throws(RolloutError) in
        StopCheck(step: step, isRollback: isRollback).obstacle(in: try daemons(before.hosts.keys))
      }
    }
    let former: DaemonState? = try daemons([step.node])[step.node]
    if step.action == .stop { return try stop(step) }
    var written: HostFile?
    if let key = step.key { written = try host.write(key.bytes, to: key.path, access: keyAccess) }
    if let file = step.file {
      written = try host.write(file.bytes(for: step.host), to: place.path, access: options.access)
    }
    guard step.action != .write else { return }
    let verification = StepVerification(
      step: step,
      before: former,
      written: written,
      keepsEligibility: !options.isForced && !isRollback
    )
    do throws(RolloutError) {
      try activate(step, verification, after: earlier)
      // A node that starts with an earlier file is outdated if it runs 0.5.0, has no state file, or had that file already.
      // A reload shows that the file is meant.
      if step.action != .reload, step.file != nil, try host.daemon(at: place)?.replacedFiles[step.node] != nil {
        _ = try host.order(.reload, at: place)
      }
    } catch {
      guard error.kind == .failed else { throw error }
      // A daemon that refuses every file still runs the old one.
      if isRollback, step.action == .reload, former?.fingerprint == step.file?.fingerprint { return }
      var failure: RolloutError = error
      if failure.details.isEmpty { failure.details = try host.log(at: place) }
      // A node that its peers do not hear could cause a split brain.
      if step.action == .start {
        if failure.hint == nil, let port = step.file?.settings.port, try host.daemon(at: place) != nil {
          failure.hint = "is UDP port \(port) open between the hosts, in both directions?"
        }
        _ = try host.order(.stop, at: place)
      }
      throw failure
    }
    if let file = step.file { _ = try host.write(file.bytes(for: step.host), to: place.recordPath, access: .rootOnly) }
    if step.action != .reload, !isRollback { try restoreHandovers(to: step.host) }
  }

  /// Repeats a manual handover if the priorities are those from before the run. A daemon does not get the group back by
  /// itself after other priorities, if it ran 0.5.0, or if the group has a promoting hook or a provider. A failure is only
  /// reported, since another file would not mend it.
  ///
  /// - Parameter found: The host as it was before the run.
  func restoreHandovers(to found: HostState) throws(RolloutError) {
    for name in found.daemon?.handedOver ?? [] {
      let priorities: [String: Int]? = found.daemon?.groups[name]?.priorities
      do throws(RolloutError) {
        try wait { () throws(RolloutError) in try takeBack(name, under: priorities, to: found) }
      } catch {
        guard error.kind == .failed else { throw error }
        let cause: String = ([error.message] + error.details).joined(separator: "; ")
        console.say("  the manual handover has ended: \(cause); run `baton handover \(name) --to \(found.node)`")
      }
    }
  }

  /// Returns what is still awaited. A `before-` hook may fence a host, so there is a single attempt.
  private func takeBack(_ name: String, under priorities: [String: Int]?, to found: HostState) throws(RolloutError)
    -> String?
  {
    let host: any RemoteHost = try fleet.host(found.node)
    guard let group = try host.daemon(at: found.place)?.groups[name], group.preempts, group.priorities == priorities
    else { return nil }
    if group.master == found.node { return group.hasManualHandover ? nil : "the failback of \(name) is not held" }
    guard group.master != nil, group.isEligible == true else { return "\(found.node) cannot take \(name) back yet" }
    let answer: HostAnswer = try host.take(name, at: found.place)
    // The command is refused if the group has just returned by itself.
    if !answer.isSuccess, try host.daemon(at: found.place)?.handedOver.contains(name) != true {
      throw RolloutError(.failed, "cannot hand \(name) back", details: answer.lines)
    }
    console.say("  \(name) is back on \(found.node), by a manual handover as before")
    return nil
  }

  private func activate(_ step: Step, _ verification: StepVerification, after earlier: ArraySlice<Step>)
    throws(RolloutError)
  {
    let (host, place): (any RemoteHost, DaemonLocation) = (try fleet.host(step.node), step.host.place)
    try give(step.action == .reload ? .reload : step.action == .start ? .start : .restart, step)
    if step.action == .reload {
      try wait(atMost: min(Self.loadTimeout, options.timeout)) { () throws(RolloutError) in
        let daemon: DaemonState? = try daemons([step.node])[step.node]
        return daemon.map(verification.isLoaded) == true ? nil : "\(step.node) has not loaded the file"
      }
    }
    // Changed probes are tried now, because their old verdict may last until the master has the new file too.
    for probe in step.probes where verification.wasEligible(for: probe.group) {
      latest.discard()
      var answer: HostAnswer = try host.probe(probe.name, of: probe.group, at: place)
      for _ in 1..<Self.probeAttempts where !answer.isSuccess {
        console.sleep(.milliseconds(100))
        answer = try host.probe(probe.name, of: probe.group, at: place)
      }
      guard answer.isSuccess else {
        let message: String = "probe \(probe.name) of \(probe.group) fails on \(step.node)"
        let kind: ProbeSpecification.Kind? = step.file?.settings.groups.first { $0.name == probe.group }?
          .probes.first { $0.name == probe.name }?.kind
        let hasPassed: Bool = earlier.contains { (other: Step) -> Bool in
          other.probes.contains { $0 == probe } && other.host.daemon?.groups[probe.group]?.isEligible == true
        }
        let hint: String = remedy(forProbe: kind, said: answer.lines, hasPassedElsewhere: hasPassed)
        throw RolloutError(.failed, message, details: answer.lines, hint: hint)
      }
    }
    try watch(after: step, verification.shortfall)
  }

  private func give(_ order: ServiceOrder, _ step: Step) throws(RolloutError) {
    latest.discard()
    let answer: HostAnswer = try fleet.host(step.node).order(order, at: step.host.place)
    guard answer.isSuccess else {
      // For a failed job systemctl only points to the journal, so its output is left out.
      let isJob: Bool = answer.lines.contains { $0.hasPrefix("Job for ") }
      let message: String = "cannot \(order) \(step.host.place.unit) on \(step.node)"
      throw RolloutError(.failed, message, details: isJob ? [] : answer.lines)
    }
  }

  private func stop(_ step: Step) throws(RolloutError) {
    try give(.stop, step)
    // With a file that does not name it, a host that has left takes nothing even if it is started again.
    if let file = step.file {
      _ = try fleet.host(step.node).write(file.bytes(for: step.host), to: step.host.place.path, access: options.access)
    }
    // A daemon refuses a file without a node that it still hears.
    try wait { () throws(RolloutError) in
      let listener: String? = try daemons(before.hosts.keys).filter { $0.value.peers[step.node]?.isAlive == true }.keys
        .min()
      return listener.map { "\($0) still hears \(step.node)" }
    }
  }
}
