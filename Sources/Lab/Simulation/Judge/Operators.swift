// The operator's commands, and the answers that the operator got.

import Election

/// What the operator has asked for.
struct Operators {
  private(set) var inMaintenance: Set<Int> = []
  private var requests: [UInt64: Int] = [:]
  /// The requests without an answer, each with the targets of its group at that time.
  private var unanswered: [UInt64: Set<Int>] = [:]
  /// The host that each group was last handed to. If a later handover failed, or its target only took over from a dead
  /// master, either may keep the group.
  private var targets: [Int: Set<Int>] = [:]
  /// The target that has accepted each group but not served it yet, and the hosts whose handovers last until it does.
  private var accepted: [Int: (host: Int, former: Set<Int>)] = [:]
  /// The groups that had two masters when their last handover was reported done.
  private(set) var contested: Set<Int> = []

  func hasAsked(for group: Int) -> Bool { requests.values.contains(group) }

  func hasHanded(_ group: Int, to host: Int) -> Bool { chosen(for: group).contains(host) }

  private func chosen(for group: Int) -> Set<Int> { targets[group, default: []].union(accepted[group]?.former ?? []) }

  mutating func asked(_ request: UInt64, for group: Int) {
    requests[request] = group
    unanswered[request] = targets[group] ?? []
  }

  mutating func answered(_ request: UInt64, _ answer: HandoverAnswer, _ world: World) {
    guard let former = unanswered.removeValue(forKey: request), let group = requests[request] else { return }
    guard case .done(let master) = answer else { return targets[group, default: []].formUnion(former) }
    guard let host = Plan.names.firstIndex(of: master) else { return }
    targets[group, default: []].insert(host)
    // The target itself may not have added the VIPs yet.
    let hasRival: Bool = world.answering(group: group).contains { $0 != host }
    if hasRival { contested.insert(group) } else { contested.remove(group) }
  }

  /// Counts a handover that still lacks its answer, since the operator's agent may die before it gives one.
  mutating func note(_ event: Event, on host: Int, _ plan: Plan) {
    guard case .group(let name, .transition(_, .master, _, .handedOverBy(_, .operator, _))) = event,
      let group = plan.position(of: name), unanswered.keys.contains(where: { requests[$0] == group })
    else { return }
    accepted[group] = (host, chosen(for: group))
    targets[group] = [host]
  }

  mutating func note(answering hosts: [Int], for group: Int) {
    if let target = accepted[group]?.host, hosts.contains(target) { accepted[group] = nil }
  }

  mutating func note(_ command: Command) {
    switch command {
    case .maintenance(let host, on: true, _): inMaintenance.insert(host)
    case .maintenance(let host, on: false, _): inMaintenance.remove(host)
    case .calm: inMaintenance = []
    default: break
    }
  }
}
