// The operator's commands, and the answers that the operator got.

import Election

/// What the operator has asked for.
struct Operators {
  private(set) var inMaintenance: Set<Int> = []
  private var requests: [UInt64: Int] = [:]
  /// The host that each group was last handed to.
  private(set) var targets: [Int: Int] = [:]
  /// The groups that had two masters when their last handover was reported done.
  private(set) var contested: Set<Int> = []

  func hasAsked(for group: Int) -> Bool { requests.values.contains(group) }

  mutating func asked(_ request: UInt64, for group: Int) { requests[request] = group }

  mutating func answered(_ request: UInt64, _ answer: HandoverAnswer, _ world: World) {
    guard case .done(let master) = answer, let group = requests[request] else { return }
    targets[group] = Plan.names.firstIndex(of: master)
    if world.answering(group: group).count > 1 { contested.insert(group) } else { contested.remove(group) }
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
