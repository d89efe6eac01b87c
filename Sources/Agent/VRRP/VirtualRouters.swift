// The virtual routers of this host: their sockets, and what is refused before a group gets to see it. A socket hears all virtual
// routers of its link, so those of one link share one: else each advertisement would be read once for each group.

import Election
import Glibc
import Guardian
import LinuxNetwork
import NIOCore
import System
import VRRP
import Vocabulary

/// Sends and receives advertisements. Used on the heartbeat loop only.
final class VirtualRouters {
  private struct Router {
    let settings: RouterSettings
    let place: RouterSocket.Place?
    /// What was advertised last.
    var latest: Advertisement?
    /// What was refused and reported: each sender and cause once.
    var reported: Set<String> = []

    /// Whom it tells.
    var destinations: [IPAddress] {
      guard let place else { return [] }
      let others = settings.peers.filter { $0 != place.own }
      return others.isEmpty ? [place.group] : others
    }
  }

  /// A socket, and the groups that listen to it, by the number of their virtual router.
  private struct Link {
    let socket: RouterSocket
    var groups: [UInt8: [WireID]] = [:]
  }

  private let journal: JournalService
  private var links: [RouterSocket.Place: Link] = [:]
  /// Where no socket could be opened, which has been said; and the next attempt.
  private var failed: Set<RouterSocket.Place> = []
  private var retry: Scheduled<Void>?
  private var routers: [WireID: Router] = [:]
  /// All virtual addresses, and the groups' interfaces; 0 for one that is missing.
  private var virtual: Set<IPAddress> = []
  private var indices: [String: UInt32] = [:]
  private var driver: NIOLoopBound<NodeDriver>?

  init(_ journal: JournalService) { self.journal = journal }

  /// Begins to listen for a node.
  func listen(for driver: NodeDriver) {
    self.driver = driver.bound
    configure(driver.settings)
  }

  /// Follows a configuration, or changes of interfaces and addresses.
  func configure(_ settings: Settings) {
    guard !routers.isEmpty || settings.groups.contains(where: { $0.vrrp != nil }) else { return }
    virtual = Set(settings.groups.flatMap(\.virtualAddresses).map(\.address))
    let own = InterfaceAddress.all().filter { !virtual.contains($0.address) }
    let names = Set(settings.groups.compactMap(\.vrrpInterface))
    indices = Dictionary(uniqueKeysWithValues: names.map { ($0, if_nametoindex($0)) })
    // A group that is gone stays for now: it may still have to say that this host stops.
    for group in settings.groups {
      let id = WireID(name: group.name)
      guard let router = group.vrrp, group.priorities[settings.here] != nil else {
        routers[id] = nil
        continue
      }
      let place = place(of: group, router, settings, own)
      if routers[id]?.settings != router || routers[id]?.place != place {
        routers[id] = Router(settings: router, place: place)
      }
    }
    settleLinks()
  }

  /// Closes what belongs to groups that are gone.
  func closeRemoved(_ settings: Settings) {
    let configured = settings.groupIDs
    routers = routers.filter { configured.contains($0.key) }
    settleLinks()
  }

  /// Has a socket wherever a router is, and nowhere else.
  private func settleLinks() {
    var former = links
    links = [:]
    let places = Set(routers.values.compactMap(\.place))
    for place in places {
      links[place] = (former.removeValue(forKey: place)?.socket ?? open(place)).map { Link(socket: $0) }
    }
    for link in former.values { link.socket.close() }
    for (id, router) in routers {
      if let place = router.place { links[place]?.groups[router.settings.number, default: []].append(id) }
    }
    failed = places.subtracting(links.keys)
    retry.take()?.cancel()
    guard !failed.isEmpty, let eventLoop = driver?.eventLoop else { return }
    // No event says when a shortage is over.
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    retry = eventLoop.scheduleTask(in: .milliseconds(250)) { bound.value.settleLinks() }
  }

  /// Looks for interfaces and own addresses that have changed. That takes too long to do it for each virtual address that moves.
  func changed(_ events: [NetworkEvent], for driver: NodeDriver) {
    if !routers.isEmpty, events.contains(where: mayMovePlace) { configure(driver.settings) }
  }

  private func mayMovePlace(_ event: NetworkEvent) -> Bool {
    switch event {
    case .addressAdded(let installed), .addressRemoved(let installed): !virtual.contains(installed.address)
    case .link(let link): link.names.contains { indices[$0] != nil }
    case .linkRemoved(let name): indices[name] != nil
    case .overflow: true
    case .routingRemoved: false
    }
  }

  /// The interface of a group's advertisements, and the host's own address there.
  private func place(
    of group: GroupSettings,
    _ router: RouterSettings,
    _ settings: Settings,
    _ here: [InterfaceAddress]
  ) -> RouterSocket.Place? {
    guard let family = group.virtualAddresses.first?.address.family, let interface = group.vrrpInterface else {
      return nil
    }
    let candidates = here.filter { $0.interface == interface && $0.address.family == family }.map(\.address)
    let own = router.source(among: candidates, preferred: settings.node.boundAddresses)
    guard let own, let index = indices[interface], index != 0 else { return nil }
    return RouterSocket.Place(
      interface: interface,
      index: Int32(index),
      own: own,
      isUnicast: !router.peers.isEmpty,
      group: router.multicastGroup ?? Advertisement.group(of: family)
    )
  }

  private func open(_ place: RouterSocket.Place) -> RouterSocket? {
    guard let driver else { return nil }
    do throws(SystemError) {
      let socket = try RouterSocket(place)
      let bound = NIOLoopBound(self, eventLoop: driver.eventLoop)
      socket.listen(on: driver.eventLoop) { packet in bound.value.take(packet, at: place) }
      if failed.contains(place) { journal.inform("the socket for VRRP on \(place.interface) is open now") }
      return socket
    } catch {
      if !failed.contains(place) { journal.warn("\(error); no other router is heard there") }
      return nil
    }
  }

  // MARK: Receiving

  /// Reads now what has arrived.
  func drain() {
    for (place, link) in links { link.socket.drain { take($0, at: place) } }
  }

  private func take(_ packet: RouterSocket.Packet, at place: RouterSocket.Place) {
    guard packet.message.count > 1, packet.source != place.own else { return }
    for group in links[place]?.groups[packet.message[1]] ?? [] { take(packet, for: group) }
  }

  private func take(_ packet: RouterSocket.Packet, for group: WireID) {
    guard let router = routers[group], let place = router.place else { return }
    do throws(Advertisement.Refusal) {
      let advertisement = try Advertisement(packet.message, from: packet.source, to: packet.destination)
      if let mismatch = router.settings.mismatch(of: advertisement, from: packet.source) {
        return report("\(mismatch)", of: packet.source, group)
      }
      driver?.value.handle(
        .advertisement(group: group, advertisement, from: packet.source, to: place.own)
      )
    } catch {
      report(error.rawValue, of: packet.source, group)
    }
  }

  private func report(_ cause: String, of source: IPAddress, _ group: WireID) {
    guard let router = routers[group], router.reported.count < Self.mostReports,
      routers[group]?.reported.insert("\(source) \(cause)").inserted ?? false
    else { return }
    let name = driver?.value.settings(of: group)?.name ?? "\(group)"
    journal.warn(
      "\(name): an advertisement of virtual router \(router.settings.number) from \(source) is ignored: \(cause)"
    )
  }

  private static let mostReports = 16

  // MARK: Sending

  /// Sends an advertisement to the other routers.
  func send(_ advertisement: Advertisement, for group: WireID) {
    guard let router = routers[group], let place = router.place, let socket = links[place]?.socket else { return }
    routers[group]?.latest = advertisement
    for destination in router.destinations {
      let message = advertisement.encode(from: place.own, to: destination, router.settings.checksum)
      if let cause = socket.send(message, to: destination) {
        report("it cannot be sent: \(cause)", of: place.own, group)
      }
    }
  }

  /// What the guardian is to send should this agent die: that the host stops to be master of what it holds.
  func obituaries(of driver: NodeDriver) -> [Obituary] {
    routers.flatMap { group, router -> [Obituary] in
      guard let place = router.place, var advertisement = router.latest, driver.holds(group) else { return [] }
      advertisement.priority = Advertisement.stopping
      return router.destinations.map { destination in
        Obituary(
          source: place.own,
          destination: Endpoint(address: destination, port: 0),
          datagram: advertisement.encode(from: place.own, to: destination, router.settings.checksum)
        )
      }
    }
  }
}

extension Settings {
  fileprivate var groupIDs: Set<WireID> { Set(groups.map { WireID(name: $0.name) }) }
}
