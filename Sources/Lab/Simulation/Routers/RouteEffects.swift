// What an agent's BGP speaker does. Its session runs over the first path, and ends with that link, the agent or its lease.

import Base
import Election
import Heartbeats

extension World {
  func announceRoutes(to addresses: [VirtualAddress], of group: WireID, term: UInt64?, _ host: Int) {
    note("\(name(of: group)): announces its routes" + (term.map { ", term \($0)" } ?? ""), of: host)
    checks.routes.announces(addresses, host, self)
    for address in addresses { routers.speakers[host].routes[address] = Routers.BGPRoute(term: term) }
    look()
  }

  func withdrawRoutes(to addresses: [VirtualAddress], _ host: Int) {
    let announced: [VirtualAddress] = addresses.filter { routers.speakers[host].routes[$0] != nil }
    guard !announced.isEmpty else { return }
    note("withdraws \(announced.map { "\($0.address)" }.joined(separator: ", "))", of: host)
    for address in announced { routers.speakers[host].routes[address] = nil }
    look()
  }

  func renewSpeaker(of host: Int, until: Instant) {
    guard plan.isRouted else { return }
    routers.speakers[host].leaseEnds = hosts[host].clock.moment(of: until)
    queue.schedule(.look, at: max(routers.speakers[host].leaseEnds, now))
    if !routers.speakers[host].isEstablished { look() }
  }

  func setSession(isUp: Bool, with router: Int?, _ host: Int) {
    let some: [Int] = router.map { [$0] } ?? Array(0..<plan.routers)
    if isUp { routers.speakers[host].refusing.subtract(some) } else { routers.speakers[host].refusing.formUnion(some) }
    look()
  }

  /// A host's agent is gone, and its speaker with it.
  func endSpeaker(of host: Int) {
    guard plan.isRouted else { return }
    (routers.speakers[host].routes, routers.speakers[host].leaseEnds) = ([:], .min)
    routers.speakers[host].count = BGPSessionCount()
    look()
  }

  /// A heartbeat as it is understood on a route.
  func understood(_ heartbeat: Heartbeat, on route: DirectedPath) -> Heartbeat {
    guard plan.uncounted.contains(route.from) || plan.uncounted.contains(route.to) else { return heartbeat }
    var plain: Heartbeat = heartbeat
    for index in plain.groups.indices { plain.groups[index].bgpSessions = nil }
    return plain
  }

  /// Whether packets pass between the routers and a host.
  func isLinked(_ host: Int) -> Bool {
    hosts[host].isPowered && !hosts[host].isAsleep && !hosts[host].isDown(0) && hosts[host].port.works()
  }

  /// Opens and closes sessions, and lets the routers follow.
  func lookAtRoutes() {
    for host in hosts.indices {
      let speaker: Routers.Speaker = routers.speakers[host]
      let configured: Int = hosts[host].plan.routers
      let canConnect: Bool = now < speaker.leaseEnds && !hosts[host].isDown(0)
      let up: Int = canConnect ? (0..<configured).count { !speaker.refusing.contains($0) } : 0
      let count: BGPSessionCount = up > 0 ? .init(established: up, down: configured - up) : .init()
      if count != speaker.count, let incarnation = hosts[host].agent?.incarnation {
        routers.speakers[host].count = count
        let input: Input = .bgpSessions(up > 0 ? [.v4] : [], count: count)
        schedule(.input(input, host: host, incarnation: incarnation), in: .milliseconds(1))
      }
      if let time = routers.listen(to: host, isSilent: !isLinked(host), at: now) { queue.schedule(.look, at: time) }
    }
    routers.follow(at: now)
    checks.routes.look(self)
  }

  /// The hosts to which the routers send packets for any address of a group.
  func routed(group: Int) -> [Int] { Set(addresses(of: group).flatMap(routers.paths)).sorted() }
}
