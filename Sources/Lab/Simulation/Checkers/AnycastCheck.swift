// Several hosts answer for an anycast group on purpose, so the checks of a single holder do not apply. `RouteCheck` sees to it that
// each announces only what it answers for. What remains:
//
// - among hosts that all run anycast, none reports a split brain, yields or hands over;
// - a host that leaves in an orderly way answers until the routers send it nothing any more;
// - once all faults are over, every host answers and gets packets.

import Base
import Election

/// Watches anycast groups.
final class AnycastCheck {
  /// When a host last ran a file with `mode: failover`, and whether any has ever run one with `mode: anycast`.
  private var failoverAt: Int64?
  private(set) var isInPlay: Bool = false

  func look(_ world: World) {
    if world.plan.isAnycast { isInPlay = true }
    if !world.hosts.allSatisfy(\.plan.isAnycast) { failoverAt = world.now }
  }

  func noted(_ event: Event, _ host: Int, _ world: World) {
    guard isInPlay, failoverAt == nil else { return }
    switch event {
    case .group(_, .rivalSeen), .group(_, .handoverBegan), .group(_, .transition(_, _, _, .yielded)),
      .group(_, .transition(_, _, _, .yieldedUnheard)):
      world.violate("Anycast", "\(Plan.names[host]) acts as if there were one master: \(text(of: event))")
    case .group(let name, .transition(from: .master, _, _, .ineligible(let cause))):
      guard let group = world.plan.position(of: name), isOrderly(cause, host, world),
        world.routed(group: group).contains(host)
      else { return }
      world.violate("Anycast", "\(Plan.names[host]) has let go of \(name) before the routers have followed")
    default: break
    }
  }

  private func isOrderly(_ cause: Ineligibility, _ host: Int, _ world: World) -> Bool {
    switch cause {
    case .maintenance, .probeFailing:
      // A withdrawal may have been held up, or sent into a link that was down.
      world.isLinked(host) && world.now - world.checks.wire.linkChangedAt[host] > 2_000_000_000
        && world.now - world.hosts[host].lastUnattended > 2_000_000_000 && !world.hosts[host].isHeldUp
    default: false
    }
  }

  /// Why a group has not settled although all faults are over; nil if it has.
  func unsettledReason(_ group: Int, _ world: World) -> String? {
    let name: String = Plan.groupName(group)
    for host in world.hosts.indices where world.plan.priority(of: host) > 0 {
      guard let node = world.hosts[host].agent?.node, !node.isLeaving, !node.isMoving else {
        return "\(Plan.names[host]) has not come to rest"
      }
      for address in world.addresses(of: group) {
        if !world.answering(address).contains(host) { return "\(Plan.names[host]) does not answer for \(name)" }
        if !world.routers.paths(to: address).contains(host) { return "\(Plan.names[host]) gets no packets of \(name)" }
      }
    }
    return nil
  }
}
