// The route follows the holder:
//
// - a host announces only what it answers for, and has withdrawn it before its agent closes the gate;
// - where one host has answered for an address, with a session, for the routers' delay and 20 ms, the routers send to that one alone. A dead
//   host's route excuses nothing unless its term went unheard, and neither does the route of a draining one.

import Base

/// Watches the routes of routed groups.
final class RouteCheck {
  /// The one host that answers for each address and could announce it, and since when.
  private var holders: [VirtualAddress: (host: Int, since: Int64)] = [:]
  private var announcedAt: [Int: Int64] = [:]
  /// The first announcement during which each host had an agent. A newcomer has no excuse.
  private var joinedAt: [Int: Int64] = [:]
  /// The times in which some client of each group reached no host that serves it.
  private var gaps: [Int: [(from: Int64, to: Int64?)]] = [:]

  private static let limit: Duration = Routers.delay + .milliseconds(20)

  func announces(_ addresses: [VirtualAddress], _ host: Int, _ world: World) {
    announcedAt[host] = world.now
    for other in world.hosts.indices where world.hosts[other].agent != nil && joinedAt[other] == nil {
      joinedAt[other] = world.now
    }
    // The gate opens once the addresses are there. Another program may remove one at any time.
    guard world.plan.hasGate, isPrompt(host, world),
      let address = addresses.first(where: { !world.hosts[host].kernel.gate.lets($0, at: world.now) })
    else { return }
    world.violate("Routes", "\(Plan.names[host]) announces \(address), which it does not answer for")
  }

  /// An agent closes its gate for addresses, or has them removed.
  func letsGo(of addresses: [VirtualAddress], _ host: Int, _ world: World) {
    guard let address = addresses.first(where: { world.routers.speakers[host].routes[$0] != nil }) else { return }
    world.violate("Routes", "\(Plan.names[host]) lets go of \(address), which it still announces")
  }

  func look(_ world: World) {
    for group in 0..<world.plan.groups {
      let addresses: [VirtualAddress] = world.addresses(of: group)
      for address in addresses { follow(address, world) }
      let isServed: Bool = addresses.allSatisfy { address in
        let paths: [Int] = world.routers.paths(to: address)
        return !paths.isEmpty
          && paths.allSatisfy { world.isLinked($0) && world.hosts[$0].takesTCP(for: address, at: world.now) }
      }
      note(isServed: isServed, group, world)
    }
  }

  private func follow(_ address: VirtualAddress, _ world: World) {
    let answering: [Int] = world.answering(address)
    guard answering.count == 1, let host = answering.first, world.routers.speakers[host].isEstablished,
      world.isLinked(host), isPrompt(host, world), world.hosts[host].agent?.node.isMoving == false,
      !world.routers.paths(to: address).contains(where: { hasUnheardRoute($0, by: host, world) }),
      // Where all hosts are equal, none outbids another.
      world.routers.speakers[host].routes[address] != Routers.BGPRoute(term: nil)
    else { return holders[address] = nil }
    guard let holder = holders[address], holder.host == host else {
      holders[address] = (host, world.now)
      return world.schedule(.look, in: Self.limit)
    }
    guard world.now - holder.since >= Self.limit.nanoseconds, world.routers.paths(to: address) != [host] else { return }
    world.violate("Routes", "\(Plan.names[host]) answers for \(address), and the route does not follow")
  }

  /// Whether a host has fallen silent before the holder's agent could learn the term of its last route.
  private func hasUnheardRoute(_ other: Int, by holder: Int, _ world: World) -> Bool {
    guard !world.isLinked(other), let announced = announcedAt[other], let joined = joinedAt[holder],
      joined <= announced
    else { return false }
    let heard: Int64 = world.network.ledger(from: other, to: holder).lastDelivered ?? .min
    return heard <= max(announced, world.hosts[holder].startedAt, world.hosts[holder].lastUnattended)
  }

  private func isPrompt(_ host: Int, _ world: World) -> Bool {
    world.hosts[host].agent?.isRunning == true && !world.hosts[host].isHeldUp
      && world.now - world.hosts[host].lastUnattended > 1_000_000
  }

  // MARK: Outages

  private func note(isServed: Bool, _ group: Int, _ world: World) {
    var known: [(from: Int64, to: Int64?)] = gaps[group] ?? [(0, nil)]
    guard isServed == (known.last?.to == nil) else { return }
    if isServed { known[known.count - 1].to = world.now } else { known.append((world.now, nil)) }
    gaps[group] = known
    let text: String = "\(Plan.groupName(group)): " + (isServed ? "reachable" : "unreachable")
    world.transcript.note(text, at: "══", world.now)
  }

  /// The longest time since the mark in which a group was unreachable through the routers.
  func outage(of group: Int, _ world: World) -> Duration {
    let spans: [Int64] = (gaps[group] ?? [(0, nil)]).map {
      ($0.to ?? world.now) - max($0.from, world.checks.promises.mark)
    }
    return .nanoseconds(max(spans.max() ?? 0, 0))
  }
}
