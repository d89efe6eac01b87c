// Judges a history from outside: from the inflicted faults, the operator's commands and what clients see. What an agent
// says of itself excuses nothing. Tests/README.md, "The sweep", states the properties.

import Base
import Election

/// Records a history, and finds what it breaks.
final class Judge {
  /// Whether the scenario will ask for a verdict.
  let isExpected: Bool
  var operators = Operators()
  var deaths = Deaths()
  /// When each hook ran, and where.
  var hooks: [(host: Int, time: ClosedRange<Int64>)] = []
  /// Nil until a fault is inflicted, and again after the verdict.
  private(set) var history: History?
  private(set) var findings: [Finding] = []
  private let exceptions: Exceptions
  /// Whether groups had moved so often before the history that a failback may be damped.
  private var hasPast: Bool = false

  /// Longer than the 10 s for which a node that has refused an offer is not asked again.
  private static let settling: Duration = .seconds(12)
  /// A cluster in which nothing has happened for so long is at rest. That is longer than a ride-through.
  private static let quiet: Duration = .seconds(5)
  /// A client that has waited for so long after everything else has settled waits forever.
  private static let patience: Duration = .seconds(15)

  init(_ exceptions: Exceptions, isExpected: Bool) {
    self.exceptions = exceptions
    self.isExpected = isExpected
  }

  func beginHistory(_ world: World) -> History {
    if let history { return history }
    let new = History(world)
    (history, hasPast) = (new, world.promotions > 2 || world.dampingTime > .zero)
    return new
  }

  func look(_ world: World) { history?.look(world) }

  func didApply(_ command: Command, _ world: World) {
    operators.note(command)
    look(world)
  }

  func conclude(isStrict: Bool, _ world: World) {
    guard let history else { return world.violate("Judge", "no fault was inflicted") }
    run(world, upTo: .seconds(600)) { world.injector.pending == 0 }
    guard world.injector.pending == 0 else { return world.violate("Judge", "a fault does not end") }
    let delays: Duration = world.plan.preemptDelay + (world.plan.drain ?? .zero)
    let settled: Int64 = world.now + (Self.settling + delays + world.restartTime * 2).nanoseconds
    let deadline: Int64 = settled + damping(in: history).nanoseconds
    let quiet: Duration = Self.quiet + world.restartTime
    world.run(for: max(delays + .seconds(1), quiet))
    let promised: Int64 = history.lastFault + world.plan.recoveryTime.nanoseconds
    if isStrict {
      awaitRest(until: deadline, quiet: quiet, history, world)
    } else {
      awaitRecovery(until: promised, quiet: quiet, history, world)
    }
    run(world, upTo: Self.patience) { !history.groups.contains { $0.isNeglected(until: world.now) } }
    guard world.violation == nil else { return }
    for group in history.groups {
      let rest = Rest(of: group, history, world)
      let unrest: [Finding?] =
        isStrict
        ? rest.findings(quietSince: deadline)
        : rest.findings(quietSince: promised, failbackDueAt: deadline, quiet: quiet)
      let found: [Finding?] =
        Availability(of: group, history, world).findings
        + Placement(of: group, history, until: min(settled, world.now), world).findings + unrest
        + Truthfulness(of: group, history, world).findings
      for var finding in found.compactMap(\.self) {
        if !isStrict, finding.end <= promised { finding.harm = Harm(finding.symptom) }
        report(finding, of: group, history, world)
      }
    }
    (self.history, world.clients.watched) = (nil, [])
    guard let finding = findings.first(where: { $0.harm == nil && $0.excuses.isEmpty }) else { return }
    world.violate(finding.symptom.property, "\(finding)")
  }

  /// Records a lesser harm of faults that were not inflicted, such as a seed's.
  func noteHarm(_ found: Finding, _ world: World) {
    var finding: Finding = found
    finding.harm = Harm(finding.symptom)
    record(finding, world)
  }

  private func awaitRest(until deadline: Int64, quiet: Duration, _ history: History, _ world: World) {
    run(world, upTo: .nanoseconds(deadline - world.now) + quiet) {
      history.groups.map { Rest(of: $0, history, world) }.allSatisfy { $0.hasLasted(quiet) && $0.hungClient == nil }
    }
  }

  /// Waits for clients until just after the promised time, and for a failback as long as damping can delay it.
  /// Any other move after that time ends the wait.
  private func awaitRecovery(until promised: Int64, quiet: Duration, _ history: History, _ world: World) {
    run(world, upTo: .nanoseconds(promised - world.now) + Damping.longest + quiet) {
      history.groups.allSatisfy { group in
        let rest = Rest(of: group, history, world)
        if rest.move(after: promised, allowsFailback: true) != nil { return true }
        let isOverdue: Bool = world.now > promised + quiet.nanoseconds
        return rest.hasLasted(quiet) && (isOverdue || rest.hungClient == nil && !group.isNeglected(until: world.now))
      }
    }
  }

  /// The longest time for which the manual lets a failback be damped, if each fault has cost its victim the group.
  private func damping(in history: History) -> Duration {
    let ridesThrough: Bool = history.groups.allSatisfy { $0.printed.settings.rideThrough > .zero }
    let losses: [Incident] = history.incidents.filter { !ridesThrough || $0.fault.times == 1 }
    let faults: Int = Dictionary(grouping: losses, by: \.host).values.map(\.count).max() ?? 0
    return hasPast ? Damping.longest : faults < 2 ? .zero : Damping.first.doubled(faults - 2, atMost: Damping.longest)
  }

  private func report(_ found: Finding, of group: GroupHistory, _ history: History, _ world: World) {
    var finding: Finding = found
    if !finding.symptom.isTimed { finding.extent.moves = group.moves.count }
    finding.faults = Dictionary(grouping: history.incidents, by: \.infliction).sorted { $0.key < $1.key }
      .map { $0.value.map { $0.circumstances[group.index] } }
    // A fault on a host that is off makes no incident, but the settings can break a property by themselves.
    if finding.faults.isEmpty { finding.faults = [[world.circumstances(of: group)]] }
    finding.excuses = exceptions.entries.indices.filter { exceptions.entries[$0].excuses(finding) }
    record(finding, world)
  }

  private func record(_ finding: Finding, _ world: World) {
    findings.append(finding)
    let excuse: String? =
      finding.excuses.first.map { "\(exceptions.entries[$0])" } ?? finding.harm.map { _ in "lesser harm" }
    world.transcript.note("\(finding)\(excuse.map { " (\($0))" } ?? "")", at: "??", world.now)
  }

  private func run(_ world: World, upTo span: Duration, until isDone: () -> Bool) {
    let end: Int64 = world.now + span.nanoseconds
    while world.violation == nil, world.now < end, !isDone() { world.run(for: .milliseconds(500)) }
  }
}
