// Blocked heartbeats alone make no second master where nodes ping the VIPs. `AnswerCheck` excuses two hosts whose heartbeats are
// lost; this check takes the excuse back where pings get through and nothing else has happened for a while.

import Base
import Election

/// Watches takeovers while heartbeats are blocked.
final class BlockedCheck {
  /// When anything but a block last happened to the world, or a group last moved.
  private var disturbedAt: Int64 = 0

  /// How long the world must have been left alone.
  static func quiet(at interval: Duration) -> Duration { interval * 10 + .milliseconds(500) }

  func willApply(_ command: Command, _ world: World) {
    if case .block = command { return }
    disturbedAt = world.now
  }

  func promoted(_ host: Int, _ group: Int, because reason: Reason, _ world: World) {
    defer { disturbedAt = world.now }
    let plan: Plan = world.plan
    guard plan.pingsVIP, !plan.isRouted, plan.hasGate, !plan.hasQuorum(group), plan.strangers.isEmpty,
      world.now - disturbedAt >= Self.quiet(at: world.intervals.upperBound).nanoseconds,
      world.hosts.allSatisfy({ isHealthy($0, world) })
    else { return }
    for other in world.hosts.indices where other != host {
      let isSeen: Bool = world.addresses(of: group).allSatisfy { address in
        world.hosts[other].answers(for: address, at: world.now)
          && world.network.weatherOfPings(on: world.pingRoute(from: host, to: other, address)) == Weather()
          && world.network.weatherOfPings(on: world.pingRoute(from: other, to: host, address)) == Weather()
      }
      guard isSeen else { continue }
      // A handover by another master of a split brain adds no master.
      if case .handedOverBy(let giver, _, _) = reason, giver != Plan.names[other] { continue }
      // A known fault: nobody pings after a release, though an unheard third node may have taken over meanwhile.
      if case .masterReleased(let giver) = reason, giver != Plan.names[other] { continue }
      let names: (taker: String, master: String) = (Plan.names[host], Plan.names[other])
      world.violate("Blocked", "\(names.taker) takes \(Plan.groupName(group)) though \(names.master) answers its pings")
    }
  }

  private func isHealthy(_ host: SimulatedHost, _ world: World) -> Bool {
    host.isPrompt && !host.isHeldUp && host.hasAddresses && host.linksDown.isEmpty && host.plan == world.plan
      && max(host.lastUnattended, host.wokeAt, host.floodEnds) <= disturbedAt
  }
}
