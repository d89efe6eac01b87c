// What an agent's BGP speaker does. Its session runs over the first path, and ends with the agent or its lease.

import Base
import Election

extension World {
  func announceRoutes(to addresses: [VirtualAddress], of group: WireID, term: UInt64?, _ host: Int) {
    note("\(name(of: group)): announces its routes" + (term.map { ", term \($0)" } ?? ""), of: host)
    checks.routes.announces(addresses, host, self)
    for address in addresses { routers.speakers[host].routes[address] = Routers.Route(term: term) }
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

  func setSession(isUp: Bool, _ host: Int) {
    routers.speakers[host].isAccepted = isUp
    look()
  }

  /// A host's agent is gone, and its speaker with it.
  func endSpeaker(of host: Int) {
    guard plan.isRouted else { return }
    (routers.speakers[host].routes, routers.speakers[host].leaseEnds) = ([:], .min)
    routers.speakers[host].isEstablished = false
    look()
  }

  /// Whether packets pass between the routers and a host.
  func isLinked(_ host: Int) -> Bool { hosts[host].isPowered && !hosts[host].isAsleep && !hosts[host].isDown(0) }

  /// Opens and closes sessions, and lets the routers follow.
  func lookAtRoutes() {
    for host in hosts.indices {
      let speaker: Routers.Speaker = routers.speakers[host]
      let isEstablished: Bool = speaker.isAccepted && now < speaker.leaseEnds
      if isEstablished != speaker.isEstablished, let incarnation = hosts[host].agent?.incarnation {
        routers.speakers[host].isEstablished = isEstablished
        let input: Input = .bgpSessions(isEstablished ? [.v4] : [])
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
