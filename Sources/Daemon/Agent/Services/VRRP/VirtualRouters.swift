// This host's VRRP virtual routers: their sockets, and the checks on an advertisement before it reaches a group. A
// socket receives all virtual routers of its link, so they share one, and each advertisement is read only once.

import Base
import ControlServer
import Election
import Glibc
import Guardian
import Journal
import LinuxNetwork
import NIOCore
import Settings
import System
import VRRP

/// Sends and receives advertisements. Used on the heartbeat loop only.
final class VirtualRouters: HostService {
  private struct Router {
    let settings: RouterSettings
    let place: RouterSocket.Binding?
    /// The last advertisement that this host sent.
    var latest: Advertisement?
    var warnings = RouterWarnings()
    /// The fault to report if the router's interface has no source address.
    var lack: String = ""
    /// The VIPs listed in advertisements. `held` has all VIPs of the group.
    var advertised: Set<IPAddress> = []
    var held: Set<IPAddress> = []
    /// The group's virtual MAC addresses.
    var virtualMAC: VirtualMAC?
    var virtualInterfaces: [VirtualInterface] = []
    /// When an advertisement was last sent successfully. `sendFailure` is set once sending keeps failing.
    var sentAt: Instant?
    var sendFailure: Errno?

    /// The virtual MAC interface that advertisements are sent from. Nil for unicast, which needs the kernel's routes
    /// and neighbour table.
    var origin: VirtualInterface? {
      guard let place, !place.isUnicast, let address = virtualMAC?.address(for: place.own.family) else { return nil }
      return virtualInterfaces.first { $0.parent == place.interface && $0.hardwareAddress == address }
    }

    var destinations: [IPAddress] {
      guard let place else { return [] }
      let others = settings.peers.filter { $0 != place.own }
      return others.isEmpty ? [place.group] : others
    }
  }

  /// A VRRP socket, and the groups that use it, by VRID.
  private struct Link {
    let socket: RouterSocket
    var groups: [UInt8: [WireID]] = [:]
  }

  private let kernel: Kernel
  private let journal: JournalService
  private var links: [RouterSocket.Binding: Link] = [:]
  /// The bindings whose socket could not be opened, with the error that has been logged.
  private var failed: [RouterSocket.Binding: String] = [:]
  /// The faults last reported to the node.
  private var toldFaults: [WireID: String] = [:]
  private var retry: Scheduled<Void>?
  private var routers: [WireID: Router] = [:]
  private var interfaces = OwnInterfaces()
  /// The same links under each of their names.
  private var named: [String: LinuxNetwork.Link] = [:]
  private var driver: NIOLoopBound<NodeDriver>?

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  func report(to snapshot: inout Snapshot) {
    snapshot.routerWarnings = routers.mapValues { $0.warnings.current(at: BootClock.now) }
  }

  func start(on host: OpenedHost, for driver: NodeDriver) { self.driver = driver.bound }

  func interfacesChanged(_ interfaces: OwnInterfaces, for driver: NodeDriver) {
    (self.interfaces, named) = (interfaces, [:])
    for link in interfaces.links.values {
      for name in link.names { named[name] = link }
    }
    configure(driver.settings)
  }

  /// Updates the routers and their sockets after a change of the configuration, interfaces or addresses.
  func configure(_ settings: ClusterSettings) {
    guard !routers.isEmpty || settings.groups.contains(where: { $0.vrrp != nil }) else { return }
    let virtual = Set<IPAddress>(settings.groups.flatMap(\.virtualAddresses).map(\.address))
    // A removed group's router is kept until `didConfigure`, since it may still have to send its priority 0.
    for group in settings.groups {
      let id = WireID(name: group.name)
      guard let router = group.vrrp, group.priorities[settings.here] != nil else {
        routers[id] = nil
        continue
      }
      let place = place(of: group, router, settings, except: virtual)
      if routers[id]?.settings != router || routers[id]?.place != place {
        routers[id] = Router(settings: router, place: place)
      }
      describe(group, as: id)
    }
    settleLinks()
  }

  /// Updates the settings that can change without restarting the virtual router.
  private func describe(_ group: GroupSettings, as id: WireID) {
    guard let first = group.virtualAddresses.first, let interface = group.vrrpInterface else { return }
    let isLinkLocal: Bool = group.vrrp?.peers.allSatisfy(\.isLinkLocal) ?? true
    let kind: String = first.address.family == .v4 ? "IPv4" : isLinkLocal ? "link-local IPv6" : "global IPv6"
    routers[id]?.held = Set(group.virtualAddresses.map(\.address))
    routers[id]?.advertised = Set(group.advertisedAddresses)
    routers[id]?.virtualMAC = group.delivery.virtualMAC
    routers[id]?.virtualInterfaces = group.virtualAddresses.compactMap(group.virtualInterface).uniqued()
    routers[id]?.lack = "\(interface) has no \(kind) source address; add one"
  }

  /// Drops the routers of removed groups, and closes the sockets that are no longer used.
  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {
    let configured = settings.groupIDs
    routers = routers.filter { configured.contains($0.key) }
    settleLinks()
  }

  /// Opens the sockets that the routers need, and closes all others.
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
    failed = failed.filter { places.contains($0.key) && links[$0.key] == nil }
    // Faults are reported after a delay, because reconfiguring an interface removes its addresses for a moment.
    reviewFaults(in: routers.values.map(\.settings.interval).reduce(Node.renumberingTime) { min($0, $1) })
  }

  // MARK: Faults

  /// For each affected group, why this host cannot use VRRP.
  private var faults: [WireID: String] {
    routers.compactMapValues { (router: Router) -> String? in
      guard let place = router.place else { return router.lack }
      if let cause = failed[place] { return cause }
      return router.sendFailure.map {
        "send on \(place.interface): \($0); check the routes, and that the firewall lets IP protocol 112 out"
      }
    }
  }

  /// Reports the faults to the node after a delay, and schedules a retry, because no event signals that a resource
  /// shortage has ended or a firewall has changed.
  private func reviewFaults(in delay: Duration) {
    guard let eventLoop = driver?.eventLoop else { return }
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    if faults != toldFaults { eventLoop.scheduleTask(in: TimeAmount(delay)) { bound.value.tellFaults() } }
    guard retry == nil, !failed.isEmpty || routers.values.contains(where: { $0.sendFailure != nil }) else { return }
    retry = eventLoop.scheduleTask(in: .milliseconds(250)) { bound.value.tryAgain() }
  }

  private func tellFaults() {
    let current: [WireID: String] = faults
    guard current != toldFaults else { return }
    toldFaults = current
    driver?.value.handle(.routerFaults(current))
  }

  private func tryAgain() {
    retry = nil
    for (group, router) in routers where router.sendFailure != nil {
      guard var trial = router.latest else { continue }
      // No virtual router has VRID 0, so receivers ignore it. Only a master may try from a virtual MAC address.
      trial.router = 0
      let failure: Errno? = router.origin == nil ? transmit(trial, of: router, group, from: nil) : nil
      routers[group]?.sendFailure = failure
    }
    settleLinks()
  }

  /// Returns the interface and source address for a group's advertisements. A port receives nothing itself, so its
  /// bridge or bond is used instead.
  private func place(
    of group: GroupSettings,
    _ router: RouterSettings,
    _ settings: ClusterSettings,
    except virtual: Set<IPAddress>
  ) -> RouterSocket.Binding? {
    guard let family = group.virtualAddresses.first?.address.family, let interface = group.vrrpInterface else {
      return nil
    }
    guard let port = named[interface] else { return nil }
    let master: LinuxNetwork.Link? = port.master.flatMap { interfaces.links[$0] }
    let present: [IPAddress] = [master, port].flatMap { link in link.flatMap { interfaces.addresses[$0.index] } ?? [] }
    let candidates: [IPAddress] = present.filter { $0.family == family && !virtual.contains($0) }
    guard let own = router.source(among: candidates, preferred: settings.node.boundAddresses) else { return nil }
    return RouterSocket.Binding(
      interface: master?.name ?? interface,
      index: (master ?? port).index,
      own: own,
      isUnicast: !router.peers.isEmpty,
      group: router.multicastGroup ?? Advertisement.group(of: family)
    )
  }

  private func open(_ place: RouterSocket.Binding) -> RouterSocket? {
    guard let driver else { return nil }
    do throws(SystemError) {
      let socket = try RouterSocket(place)
      let bound = NIOLoopBound(self, eventLoop: driver.eventLoop)
      socket.listen(on: driver.eventLoop) { packet in bound.value.take(packet, at: place) }
      if failed[place] != nil { journal.inform("the socket for VRRP on \(place.interface) is open now") }
      return socket
    } catch {
      if failed.updateValue("\(error)", forKey: place) == nil {
        journal.warn("\(error); no advertisements are received there")
      }
      return nil
    }
  }

  // MARK: Receiving

  /// Reads the pending advertisements on all sockets immediately.
  func readPending() {
    for (place, link) in links { link.socket.readPending { take($0, at: place) } }
  }

  private func take(_ packet: RouterSocket.Packet, at place: RouterSocket.Binding) {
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
      guard isOwn(advertisement, from: packet.source, router, group) else { return }
      driver?.value.handle(
        .advertisement(group: group, advertisement, from: packet.source, to: place.own)
      )
    } catch {
      report(error.rawValue, of: packet.source, group)
    }
  }

  /// Whether an advertisement is about this virtual router, and not about a foreign one with the same VRID.
  private func isOwn(_ advertisement: Advertisement, from source: IPAddress, _ router: Router, _ group: WireID) -> Bool
  {
    switch AddressComparison(of: advertisement.addresses, advertised: router.advertised, held: router.held) {
    case .same: return true
    case .overlapping:
      let advice: String = "give all routers the same addresses, since some ignore a list that differs"
      warn("\(source) advertises other addresses for virtual router \(router.settings.number); \(advice)", group)
      return true
    case .disjoint:
      let advice: String = "if it is an unrelated virtual router, choose another `virtual-router`"
      report("it lists none of the group's addresses; \(advice)", of: source, group)
      return false
    }
  }

  private func report(_ cause: String, of source: IPAddress, _ group: WireID) {
    guard let number = routers[group]?.settings.number else { return }
    warn("an advertisement of virtual router \(number) from \(source) is ignored: \(cause)", group)
  }

  private func warn(_ text: String, _ group: WireID) {
    guard let interval = routers[group]?.settings.interval,
      routers[group]?.warnings.note(text, every: interval, at: BootClock.now) ?? false
    else { return }
    let name = driver?.value.settings(of: group)?.name ?? "\(group)"
    journal.warn("\(name): \(text)")
  }

  // MARK: Sending

  /// Sends an advertisement to the other routers.
  func send(_ advertisement: Advertisement, for group: WireID) {
    guard let router = routers[group], let place = router.place, links[place] != nil else { return }
    routers[group]?.latest = advertisement
    let origin: VirtualInterface? = router.origin
    let failure: Errno? = transmit(advertisement, of: router, group, from: origin?.hardwareAddress)
    // Switches have to learn the other virtual MAC addresses as well, should a second master have drawn them away.
    for interface in router.virtualInterfaces
    where interface != origin && advertisement.priority != Advertisement.stopping {
      guard let index = named[interface.parent]?.index else { continue }
      _ = kernel.transmit(VirtualMACFrame.beacon(from: interface.hardwareAddress), on: index)
    }
    let now: Instant = BootClock.now
    guard let failure else {
      routers[group]?.sentAt = now
      return
    }
    // One failed send is tolerated. After the second, one interval remains to release the VIPs before a takeover.
    if let last = router.sentAt, now - last < router.settings.interval * 3 / 2 { return }
    routers[group]?.sendFailure = failure
    reviewFaults(in: .zero)
  }

  /// Sends an advertisement to all destinations. Returns an error only if every send failed.
  ///
  /// - Parameter virtualMAC: The source MAC address, in place of the interface's own.
  private func transmit(
    _ advertisement: Advertisement,
    of router: Router,
    _ group: WireID,
    from virtualMAC: HardwareAddress?
  ) -> Errno? {
    guard let place = router.place, let socket = links[place]?.socket else { return router.sendFailure }
    var failures: [(destination: IPAddress, cause: Errno)] = []
    for destination in router.destinations {
      let message: [UInt8] = advertisement.encode(from: place.own, to: destination, router.settings.checksum)
      let cause: Errno?
      if let virtualMAC {
        let frame: [UInt8] = VirtualMACFrame.multicast(
          message,
          ipProtocol: Advertisement.ipProtocol,
          from: place.own,
          at: virtualMAC,
          to: destination
        )
        cause = kernel.transmit(frame, on: place.index)
      } else {
        cause = socket.send(message, to: destination)
      }
      if let cause { failures.append((destination, cause)) }
    }
    if failures.count == router.destinations.count { return failures.first?.cause }
    for failure in failures { warn("no advertisement can be sent to \(failure.destination): \(failure.cause)", group) }
    return nil
  }

  /// Returns the priority 0 advertisements for the held groups, which the guardian sends if this agent dies.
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

extension ClusterSettings {
  fileprivate var groupIDs: Set<WireID> { Set(groups.map { WireID(name: $0.name) }) }
}
