// The failures of a rollout that waiting does not cure, and during which clients may suffer.

/// Compares the daemons' reports with those from before the run. Pure.
struct DamageCheck {
  let before: ClusterState
  let isForced: Bool
  /// The node that the current step has started. The master may yield to it precisely because it is deaf.
  let started: String?

  func damage(in daemons: [String: DaemonState]) -> String? {
    let all: [DaemonState] = daemons.values.sorted { $0.node < $1.node }
    let splits: [String] = all.flatMap { (one: DaemonState) in all.compactMap { splitBrain(one, $0) } }
    return splits.first ?? all.compactMap(lostAddress).first
  }

  /// Masters that hear each other settle it themselves.
  private func splitBrain(_ one: DaemonState, _ other: DaemonState) -> String? {
    let wasUnheard: Bool =
      before.hosts[one.node]?.daemon?.peers[other.node]?.isAlive == false && before.hosts[other.node]?.daemon != nil
    guard one.peers[other.node]?.isAlive == false, !wasUnheard else { return nil }
    let shared: String? = one.groups.filter { (name: String, group: DaemonState.Group) -> Bool in
      !group.isAnycast && group.master == one.node && (other.groups[name]?.master == other.node || one.node == started)
    }.keys.min()
    return shared.map { "\(one.node) does not hear \(other.node), and has made itself master of \($0)" }
  }

  private func lostAddress(_ daemon: DaemonState) -> String? {
    // By the total, since VIPs may change their group.
    let total = { (state: DaemonState) -> Int in state.groups.values.map(\.lacking).reduce(0, +) }
    guard let former = before.hosts[daemon.node]?.daemon, total(daemon) > total(former) else { return nil }
    let name: String? = daemon.groups.filter { (name: String, group: DaemonState.Group) -> Bool in
      guard group.lacking > former.groups[name]?.lacking ?? 0 else { return false }
      let isUnserved: Bool = group.master == daemon.node || group.master == nil && group.standbys.isEmpty
      return !isForced || isUnserved && before.master(of: name) != nil
    }.keys.min()
    return name.map { "\(daemon.node) cannot use every VIP of \($0)" }
  }
}
