// The operator's commands, and the answers that the operator got.

import Election

/// What the operator has asked for.
struct Operators {
  private(set) var inMaintenance: Set<Int> = []
  private var requests: [UInt64: Int] = [:]
  /// The host that each group was last handed to.
  private(set) var targets: [Int: Int] = [:]

  func hasAsked(for group: Int) -> Bool { requests.values.contains(group) }

  mutating func asked(_ request: UInt64, for group: Int) { requests[request] = group }

  mutating func answered(_ request: UInt64, _ answer: HandoverAnswer) {
    guard case .done(let master) = answer, let group = requests[request] else { return }
    targets[group] = Plan.names.firstIndex(of: master)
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
