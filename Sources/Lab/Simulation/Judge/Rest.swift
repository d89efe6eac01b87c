// Settles: a fault causes at most one move away and one back, and afterwards nothing moves and no hook starts. I3: in
// the end exactly one host answers, and with `preempt` the best one. Told: no client waits on a connection that is gone.

import Base

/// Judges how a group comes to rest.
struct Rest {
  private let group: GroupHistory
  private let world: World

  init(of group: GroupHistory, _ world: World) { (self.group, self.world) = (group, world) }

  func findings(quietSince: Int64, _ history: History) -> [Finding?] {
    [unrest(since: quietSince, history) ?? extraMoves(history) ?? misplacement, hungClient]
  }

  /// Whether the group is where it should be, and nothing has happened for so long.
  func hasLasted(_ span: Duration, _ history: History) -> Bool {
    max(group.moments.last?.time ?? .min, history.lastHook) <= world.now - span.nanoseconds && misplacement == nil
      && hungClient == nil
  }

  private var hungClient: Finding? {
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

  private func unrest(since time: Int64, _ history: History) -> Finding? {
    if let move = group.moves.last, move.time > time {
      return Finding(.restless, "\(group.name) still moves at \(move.time.inSeconds), after all faults")
    }
    return history.lastHook > time ? Finding(.restless, "a hook still starts at \(history.lastHook.inSeconds)") : nil
  }

  private func extraMoves(_ history: History) -> Finding? {
    let faults: Int =
      history.incidents.count { !$0.kind.isHarmless } + history.incidents.count(where: \.fault.hasStalls)
    guard group.moves.count > faults * 2 + (group.failbackAtBeginning(world) == nil ? 0 : 1) else { return nil }
    return Finding(.extraMoves, "\(group.name) moves \(group.moves.count) times for \(faults) fault(s)")
  }
}
