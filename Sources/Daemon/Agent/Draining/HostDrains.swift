// The effects of a drain, but for those on the gate: which thread does each, and how its answer comes back.

import Base
import Election
import Heartbeats
import Journal
import LinuxNetwork
import NIOCore
import Settings

/// Carries out drains, as the old master and as its successor. Used on the heartbeat loop only.
final class HostDrains: HostService {
  let forwarder: ForwardingService
  private let responder: TransitResponder
  private let kernel: Kernel
  private let connections: ConnectionService
  private let journal: JournalService
  /// The addresses that are here for a drain.
  private var draining: Set<VirtualAddress> = []
  /// The groups whose connections live on here without the addresses, because a hiccup may yet be ridden through.
  private var awaited: Set<String> = []
  private var links: [Int32: Link] = [:]
  /// The interfaces of the groups that drain or did: a reload does not end a drain.
  private var interfaces: Set<String> = []
  /// What the node was told last.
  private var hardwareAddresses: [String: HardwareAddress] = [:]

  init(_ kernel: Kernel, _ connections: ConnectionService, _ journal: JournalService) {
    (self.kernel, self.connections, self.journal) = (kernel, connections, journal)
    forwarder = ForwardingService(kernel, connections, journal)
    responder = TransitResponder(kernel, journal)
  }

  // MARK: The host

  /// Records the initial interfaces, and removes any forwarding left by an earlier incarnation.
  func start(on host: OpenedHost, for driver: NodeDriver) {
    links = Dictionary(host.links)
    // On the kernel's thread, since the node takes no group before that has answered.
    if driver.settings.isGated {
      kernel.perform { [cluster = driver.settings.cluster] in try? DrainForwarding(cluster: cluster).removeAll() }
    }
    didConfigure(driver.settings, for: driver)
  }

  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {
    let wanted: [String] = settings.ownGroups.filter { $0.delivery.drainOrOverlap != nil }.flatMap(\.virtualAddresses)
      .map(\.interface)
    if interfaces.isEmpty, !wanted.isEmpty { forwarder.rehearse(cluster: settings.cluster) }
    interfaces.formUnion(wanted)
    reportHardwareAddresses(to: driver)
  }

  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver) {
    for event in events {
      if case .link(let link) = event { links[link.index] = link }
      if case .linkRemoved(let name) = event { links.remove(named: name) }
    }
    reportHardwareAddresses(to: driver)
  }

  private func reportHardwareAddresses(to driver: NodeDriver) {
    guard !interfaces.isEmpty else { return }
    var new: [String: HardwareAddress] = [:]
    for link in links.values where link.hasNeighbours {
      for name in link.names where interfaces.contains(name) { new[name] = link.hardwareAddress }
    }
    guard new != hardwareAddresses else { return }
    hardwareAddresses = new
    driver.handle(.hardwareAddresses(new))
  }

  // MARK: The old master

  /// Lets the successor check that it can forward here, once an event says that a group was offered.
  func note(_ event: Event, for driver: NodeDriver) {
    guard case .handoverBegan(let name, _, _) = event, let group = driver.settings(of: WireID(name: name)),
      group.delivery.link?.drain != nil
    else { return }
    // The successor runs this hook first.
    responder.answer(for: group.virtualAddresses.map(\.address), after: group.hooks[.beforePromote]?.timeout ?? .zero)
  }

  /// Keeps addresses for their open connections. The answer is an input of the node.
  func begin(_ addresses: [VirtualAddress], _ request: (group: WireID, operation: UInt64), for driver: NodeDriver) {
    draining.formUnion(addresses)
    kernel.setDraining(draining) { [forwarder, bound = driver.bound] failure in
      // The successor relies on the chain that this node has just asked for.
      forwarder.whenSettled {
        bound.execute {
          $0.handle(.addressesChanged(group: request.group, operation: request.operation, failure: failure))
        }
      }
    }
  }

  /// To be called before addresses are added, and after they were removed.
  func end(_ addresses: [VirtualAddress]) {
    guard !draining.isEmpty, !draining.isDisjoint(with: addresses) else { return }
    draining.subtract(addresses)
    kernel.setDraining(draining) { [journal] failure in if let failure { journal.warn(failure) } }
  }

  /// Counts the connections that are left. The answer is an input of the node.
  func count(_ addresses: [VirtualAddress], _ request: (group: WireID, operation: UInt64), for driver: NodeDriver) {
    let master: [IPAddress] = driver.status(of: request.group)?.master.map { driver.settings.nodes[$0].addresses } ?? []
    let census = ConnectionService.Census(addresses: addresses.map(\.address), master: master) {
      [bound = driver.bound] count in
      bound.execute { $0.handle(.connectionsCounted(group: request.group, operation: request.operation, count: count)) }
    }
    connections.count(census)
  }

  // MARK: The successor

  /// Takes whether this node waits for a group to come back to its connections.
  func keepSockets(of group: String, _ isOn: Bool) {
    if isOn { awaited.insert(group) } else { awaited.remove(group) }
  }

  /// Has the kernel forward to draining nodes. The answer is an input of the node.
  func forward(
    _ forwarding: Forwarding,
    _ request: (group: WireID, operation: UInt64),
    ports: [String: PingExchange.Port],
    for driver: NodeDriver
  ) {
    let group: GroupSettings? = driver.settings(of: request.group)
    let isAwaited: Bool = group.map { awaited.contains($0.name) } ?? false
    let responders: [PeerSession] = driver.peers.filter { (session: PeerSession) -> Bool in
      session.report.map { $0.version >= TransitResponder.leastVersion } ?? false
    }
    let order = ForwardingOrder(
      forwarding,
      group: group,
      id: request.group,
      settings: driver.settings,
      ports: ports,
      // Any other sockets are leftovers.
      hasConnections: isAwaited || driver.holds(request.group) || !draining.isDisjoint(with: forwarding.addresses),
      responders: Set(responders.map { driver.settings.nodes[$0.node].name })
    )
    forwarder.forward(order, operation: request.operation, for: driver.bound)
  }
}
