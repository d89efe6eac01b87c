// Pings of VIPs. They cross the same network as heartbeats, except where only heartbeats are blocked.

import Base
import Election

extension World {
  /// Each host that answers for an address and can be reached resolves it, and then answers the echo.
  func ping(_ addresses: [VirtualAddress], of group: WireID, askedAt: Instant, _ host: Int) {
    guard let incarnation = hosts[host].agent?.incarnation, !hosts[host].lacksMACs else { return }
    for address in addresses where !hosts[host].linksDown.contains(address.interface) && hosts[host].hasAddresses {
      for owner in answering(address) where owner != host && !hosts[host].plan.strangers.contains(owner) {
        var delay: Duration = .zero
        for kind in [VIPAnswer.Kind.resolved, .echoed] {
          guard let there = pingDelay(from: host, to: owner, address),
            let back = pingDelay(from: owner, to: host, address)
          else { break }
          delay += there + back
          let answer = VIPAnswer(kind, on: address.interface, askedAt: askedAt, by: Plan.names[owner])
          schedule(.input(.vipAnswered(group: group, answer), host: host, incarnation: incarnation), in: delay)
        }
      }
    }
  }

  /// The route that pings of an address take.
  func pingRoute(from: Int, to: Int, _ address: VirtualAddress) -> DirectedPath {
    DirectedPath(from: from, to: to, path: address.interface == "eth1" && scenario.plan.paths > 1 ? 1 : 0)
  }

  /// How long a packet takes; nil when it is lost.
  private func pingDelay(from: Int, to: Int, _ address: VirtualAddress) -> Duration? {
    guard let weather = network.weatherOfPings(on: pingRoute(from: from, to: to, address)),
      !pingDice.chance(weather.loss)
    else { return nil }
    return pingDice.span(weather.delay) + network.queueing(on: pingRoute(from: from, to: to, address))
  }
}
