// Settles: a fault causes at most one move away and one back, and afterwards nothing moves and no hook starts. I3: in
// the end exactly one host answers, and with `preempt` the best one. Told: no client waits on a connection that is gone.

import Base
import Election

/// Judges how a group comes to rest.
struct Rest {
  private let group: GroupHistory
  private let history: History
  private let world: World

  init(of group: GroupHistory, _ history: History, _ world: World) {
    (self.group, self.history, self.world) = (group, history, world)
  }

  func findings(quietSince: Int64) -> [Finding?] {
    [unrest(since: quietSince, failbackLasting: nil) ?? extraMoves ?? misplacement, hungClient]
  }

  /// The findings after several faults, when a failback may come at any time.
  ///
  /// - Parameter quiet: How long before and after a failback its hooks may start.
  func findings(quietSince: Int64, failbackDueAt due: Int64, quiet: Duration) -> [Finding?] {
    let ending: Finding? = unrest(since: quietSince, failbackLasting: quiet) ?? lateFailback(dueAt: due) ?? misplacement
    return [ending, extraMoves, hungClient]
  }

  /// When the group last moved, if that was after a time.
  func move(after time: Int64, allowsFailback: Bool) -> Int64? {
    let allowed: [Int64] = allowsFailback ? failbacks(of: group) : []
    return group.moves.map(\.time).last { $0 > time && !allowed.contains($0) }
  }

  /// Whether the group is where it should be, and nothing has happened for so long.
  func hasLasted(_ span: Duration) -> Bool {
    max(group.moments.last?.time ?? .min, history.hookStarts.last ?? .min) <= world.now - span.nanoseconds
      && misplacement == nil
  }

  var hungClient: Finding? {
    guard group.index == 0, let host = world.waitingClients.abandoned(world) else { return nil }
    return Finding(.hungClient, "a client's connection to \(Plan.names[host]) is gone, and it was not told")
  }

  /// What is wrong with where the group is now. Where nobody serves it, `Availability` has said so.
  private var misplacement: Finding? {
    guard let last = group.moments.last?.moment, last.answering.contains(where: world.isLinked) else { return nil }
    guard last.answering.count(where: world.isLinked) == 1, let server = last.server else {
      return Finding(.notOne, "in the end, clients do not reach exactly one host for \(group.name)")
    }
    guard let best = group.preferred(at: last, world.plan), server != best,
      !group.isHandedOver || server != group.home
    else { return nil }
    return Finding(.notBest, "\(group.name) ends on \(Plan.names[server]), though \(Plan.names[best]) is better")
  }

  /// Each failback leads to a higher priority, so only a few can come in a row. The return to a restarted host that
  /// the operator chose counts as one.
  private func failbacks(of group: GroupHistory) -> [Int64] {
    let plan: Plan = world.plan
    let back: Int64? = group.promotions.last { promotion in
      if case .handedOverBy(_, .returned, _) = promotion.reason { true } else { false }
    }?.time
    let arrival: Int64? = back.flatMap { time in group.moves.first { $0.time >= time }?.time }
    return group.moves.filter { plan.rank(of: $0.to) > plan.rank(of: $0.from) || $0.time == arrival }.map(\.time)
  }

  private func lateFailback(dueAt due: Int64) -> Finding? {
    if let misplacement {
      return misplacement.symptom == .notBest ? Finding(.lateFailback, misplacement.text, for: Extent.forever) : nil
    }
    guard let time = failbacks(of: group).last, time > due else { return nil }
    let text: String = "\(group.name) fails back only at \(time.inSeconds)"
    return Finding(.lateFailback, text, for: .nanoseconds(time - history.lastFault))
  }

  /// - Parameter span: For how long a failback may start hooks; nil if it is unrest like any move.
  private func unrest(since time: Int64, failbackLasting span: Duration?) -> Finding? {
    if let move = move(after: time, allowsFailback: span != nil) {
      return Finding(.restless, "\(group.name) still moves at \(move.inSeconds), after all faults")
    }
    let busy: [ClosedRange<Int64>] =
      span.map { span in history.groups.flatMap(failbacks).map { $0 - span.nanoseconds...$0 + span.nanoseconds } } ?? []
    return history.hookStarts.last { start in start > time && !busy.contains { $0.contains(start) } }
      .map { Finding(.restless, "a hook still starts at \($0.inSeconds)") }
  }

  private var extraMoves: Finding? {
    let faults: Int =
      history.incidents.count { !$0.kind.isHarmless } + history.incidents.count(where: \.fault.hasStalls)
    guard group.moves.count > faults * 2 + (group.failbackAtBeginning(world) == nil ? 0 : 1) else { return nil }
    return Finding(.extraMoves, "\(group.name) moves \(group.moves.count) times for \(faults) fault(s)")
  }
}
