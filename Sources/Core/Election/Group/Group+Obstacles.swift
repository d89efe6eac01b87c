// Finds out why a group without a master stays down, from the same conditions that decide a takeover.

extension Group {
  /// Returns the obstacles to taking a group that has no master. The list is never empty.
  func obstacles(_ context: Context) -> [Obstacle] {
    // If a peer hears a master, advice to override the quorum would cause a split brain.
    if let peer = peers.indices.first(where: { peers.report(of: $0, context)?.hearsMaster == true }) {
      return [.masterHeard(by: context.names[peer])]
    }
    let own: Obstacle? = ineligibility(context).map { .ineligible($0) }
    // A node that is still listening cannot tell yet which voters are missing.
    if case .initial = state { return [own ?? .listening] }
    let lasting: [Obstacle] = [quorumObstacle(context), own].compactMap { $0 }
    return lasting.isEmpty ? [electionStep(context)] : lasting
  }

  private func quorumObstacle(_ context: Context) -> Obstacle? {
    guard !isElectable(context), let quorum = quorum(context) else { return nil }
    if quorum.isSuspended { return .abstaining }
    if quorum.hasArbiter { return .noArbiter }
    let heard: Int = context.peers.count { $0.isTwoWay }
    return .noMajority(reachable: heard + 1, nodes: context.names.count, needed: quorum.majority)
  }

  private func electionStep(_ context: Context) -> Obstacle {
    if case .awaited? = promotion.permits.hook { return .promotionHook }
    guard case .native = election, let backup = state.backup, let obstacle = obstacleToTakeover(as: backup, context)
    else { return .election }
    return .takeover(obstacle)
  }
}
