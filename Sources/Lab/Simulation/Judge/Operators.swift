// The operator's commands, and the answers that the operator got.

import Election

/// What the operator has asked for.
struct Operators {
  private(set) var inMaintenance: Set<Int> = []
  private var requests: [UInt64: Int] = [:]
  /// The host that each group was last handed to.
  private var targets: [Int: Int] = [:]
  /// The host that last accepted each group in a manual handover. The operator's agent may have died before it answered.
  private var acceptors: [Int: Int] = [:]
  /// The groups that had two masters when their last handover was reported done.
  private(set) var contested: Set<Int> = []

  func hasAsked(for group: Int) -> Bool { requests.values.contains(group) }

  func hasHanded(_ group: Int, to host: Int) -> Bool { targets[group] == host || acceptors[group] == host }

  mutating func asked(_ request: UInt64, for group: Int) { requests[request] = group }

  mutating func answered(_ request: UInt64, _ answer: HandoverAnswer, _ world: World) {
    guard case .done(let master) = answer, let group = requests[request] else { return }
    targets[group] = Plan.names.firstIndex(of: master)
    if world.answering(group: group).count > 1 { contested.insert(group) } else { contested.remove(group) }
  }

  mutating func note(_ event: Event, on host: Int, _ plan: Plan) {
    guard case .transition(let name, _, .master, _, .handedOverBy(_, .operator, _)) = event,
      let group = plan.position(of: name), hasAsked(for: group)
    else { return }
    acceptors[group] = host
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
