// Two masters of a routed group never yield to each other, however their sessions change while they meet. The check
// begins at the mark: in a storm, a probe or a stall can change a rank at that moment too.

import Election

final class RivalCheck {
  /// The node that each host has yielded to, until the group has a new master.
  private var winners: [GroupOnHost: String] = [:]

  func noted(_ event: Event, _ host: Int, _ world: World) {
    guard world.plan.isRouted, world.plan.uncounted.isEmpty, world.checks.promises.mark > 0,
      !world.checks.anycast.isInPlay,
      case .group(let name, .transition(_, let state, _, let reason)) = event, let group = world.plan.position(of: name)
    else { return }
    if state == .master { winners = winners.filter { $0.key.group != group } }
    switch reason {
    case .yielded(let node), .yieldedToIncumbent(let node), .yieldedToSuccessor(let node), .yieldedToRouted(let node):
      winners[GroupOnHost(host: host, group: group)] = node
      guard let other = Plan.names.firstIndex(of: node),
        winners[GroupOnHost(host: other, group: group)] == Plan.names[host]
      else { return }
      world.violate("Rivals", "\(Plan.names[host]) and \(node) have yielded \(name) to each other")
    default: break
    }
  }
}
