// A host gets a group back in the name of a manual handover only if the operator has handed it there, its agent has
// stopped in order within the last 15 minutes, and the group has not returned for that stop before.

import Base
import Election

/// Watches the returns to restarted hosts.
final class ReturnCheck {
  private var chosen: Set<GroupOnHost> = []
  private var returnedAt: [GroupOnHost: Int64] = [:]

  /// Clocks drift, and a stop and a request take time.
  private static let slack: Duration = .seconds(30)

  func noted(_ event: Event, _ host: Int, _ world: World) {
    guard case .group(let name, .transition(_, .master, _, .handedOverBy(_, let cause, _))) = event,
      let group = world.plan.position(of: name)
    else { return }
    let place = GroupOnHost(host: host, group: group)
    if cause == .operator { chosen.insert(place) }
    guard cause == .returned else { return }
    if let complaint = complaint(of: place, world) {
      world.violate("Return", "\(Plan.names[host]) gets \(name) back after a restart, but \(complaint)")
    }
    returnedAt[place] = world.now
  }

  private func complaint(of place: GroupOnHost, _ world: World) -> String? {
    guard chosen.contains(place) else { return "the operator has never handed it there" }
    let stop: Int64 = world.checks.wire.stoppedAt[place.host]
    guard stop > returnedAt[place] ?? -1 else { return "it has not stopped since it last got it" }
    let longest: Duration = .seconds(15 * 60) + (world.plan.drain ?? .zero) + world.plan.preemptDelay + Self.slack
    return world.now - stop > longest.nanoseconds ? "it has been away for too long" : nil
  }
}
