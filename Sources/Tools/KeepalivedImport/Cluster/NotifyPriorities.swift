// `notify` gets keepalived's effective priority. Baton's own differs from it: the import breaks ties, shifts priorities
// into Baton's range, and drops weights that move nothing.

/// Writes the PRIORITIES argument of `keepalived-notify`, whose first lines describe it.
struct NotifyPriorities {
  /// The points that passing checks add, by host.
  private var added: [Int: Int] = [:]
  /// The change that each probe's failure causes, in the order of the probes.
  private var changes: [(probe: String, points: Int)] = []
  private var probes: Set<String> = []

  /// - Parameter canFail: Whether keepalived ever saw the check fail.
  mutating func add(_ entry: GroupTrackers.Entry, on host: Int, as probe: String, canFail: Bool) {
    // The number in a tracked file reaches the hook by itself.
    guard entry.changesPriority, entry.tracker.kind != .file, entry.weight != 0 else { return }
    let sign: Int = entry.tracker.isReversed || entry.check?.isReversed == true ? -1 : 1
    added[host, default: 0] += sign * max(entry.weight, 0)
    guard canFail, probes.insert(probe).inserted else { return }
    changes.append((probe, -sign * abs(entry.weight)))
  }

  /// - Parameters:
  ///   - router: Nil for a sync group, which has no priority.
  ///   - ranking: Baton's priorities, which hold the guess for a host without a file.
  func list(for router: VirtualRouter?, hosts: [ImportedHost], ranking: [ClusterFile.Priority]) -> String {
    guard let router else { return ranking.map { "\($0.node)=0" }.joined(separator: " ") }
    var entries: [String] = []
    for rank in ranking {
      guard let host = hosts.firstIndex(where: { $0.name == rank.node }), let instance = router.members[host] else {
        entries.append("\(rank.node)=\(rank.value)")
        continue
      }
      let total: Int = instance.isOwner ? instance.priority : instance.priority + added[host, default: 0]
      let effective: Int = instance.isOwner ? total : min(max(total, 1), 254)
      entries.append("\(rank.node)=\(effective)")
      if total != effective { entries.append("\(rank.node)+=\(total - effective)") }
    }
    return (entries + changes.map { "\($0.probe):\($0.points)" }).joined(separator: " ")
  }
}
