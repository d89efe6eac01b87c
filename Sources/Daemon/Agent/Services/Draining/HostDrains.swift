// In a drain, the old master keeps its VIPs until its connections have ended, and the successor forwards their packets
// to it. This file keeps the VIPs on the old master, sets up the forwarding on the successor, and reports the results
// to the election.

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
  /// The VIPs that remain on this host only for a drain.
  private var draining: Set<VirtualAddress> = []
  /// The groups whose sockets stay open without their VIPs, because the VIPs may return after a hiccup.
  private var awaited: Set<String> = []
  private var links: [Int32: Link] = [:]
  /// The interfaces of all groups that are or were configured to drain, since a reload does not end a drain.
  private var interfaces: Set<String> = []
  private var hasRehearsed: Bool = false
  /// The MAC addresses last reported to the node, by interface.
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
    // This runs on the kernel thread, because the node takes no group before that thread has answered it.
    if driver.settings.isGated {
      kernel.perform { [cluster = driver.settings.cluster] in try? DrainForwarding(cluster: cluster).removeAll() }
    }
    didConfigure(driver.settings, for: driver)
  }

  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {
    let asked: [GroupSettings] = settings.ownGroups.filter { $0.delivery.drainOrOverlap != nil }
    // The default drain loads no module before it is needed, and warns of none that is missing.
    if !asked.isEmpty, !exchange(&hasRehearsed, with: true) { forwarder.rehearse(cluster: settings.cluster) }
    let draining: [GroupSettings] = asked + settings.ownGroups.filter(\.delivery.drainsByDefault)
    interfaces.formUnion(draining.flatMap(\.virtualAddresses).map(\.interface))
    reportHardwareAddresses(to: driver)
  }

  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver) {
    var changed: [String] = []
    for event in events {
      if case .link(let link) = event {
        changed += link.names + (links.updateValue(link, forKey: link.index)?.names ?? [])
      }
      if case .linkRemoved(let name) = event {
        links.remove(named: name)
        changed.append(name)
      }
    }
    // A host may have thousands of other interfaces that come and go.
    if !interfaces.isDisjoint(with: changed) { reportHardwareAddresses(to: driver) }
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

  /// Lets the successor check that it can forward here.
  func answerTransitProbes(for addresses: [VirtualAddress], after delay: Duration) {
    responder.answer(for: addresses.map(\.address), after: delay)
  }

  /// Keeps VIPs on this host for their open connections. The result reaches the node as an input.
  func begin(_ addresses: [VirtualAddress], _ request: (group: WireID, operation: UInt64), for driver: NodeDriver) {
    draining.formUnion(addresses)
    kernel.setDraining(draining) { [forwarder, bound = driver.bound] failure in
      // The answer waits for the forwarder, because the successor relies on this node's forwarding to earlier masters.
      forwarder.whenSettled {
        bound.execute {
          $0.handle(.addressesChanged(group: request.group, operation: request.operation, failure: failure))
        }
      }
    }
  }

  /// Clears the draining mark of these VIPs. Call it before adding them, and after removing them.
  func end(_ addresses: [VirtualAddress]) {
    guard !draining.isEmpty, !draining.isDisjoint(with: addresses) else { return }
    draining.subtract(addresses)
    kernel.setDraining(draining) { [journal] failure in if let failure { journal.warn(failure) } }
  }

  /// Counts the connections that are still open. The count reaches the node as an input.
  func count(_ addresses: [VirtualAddress], _ request: (group: WireID, operation: UInt64), for driver: NodeDriver) {
    let master: [IPAddress] = driver.status(of: request.group)?.master.map { driver.settings.nodes[$0].addresses } ?? []
    let census = ConnectionService.Census(addresses: addresses.map(\.address), master: master) {
      [bound = driver.bound] count in
      bound.execute { $0.handle(.connectionsCounted(group: request.group, operation: request.operation, count: count)) }
    }
    connections.count(census)
  }

  // MARK: The successor

  /// Records whether this node keeps a group's sockets open because the group may return after a hiccup.
  func keepSockets(of group: String, _ isOn: Bool) {
    if isOn { awaited.insert(group) } else { awaited.remove(group) }
  }

  /// Makes the kernel forward to draining nodes. The result reaches the node as an input.
  func forward(
    _ forwarding: Forwarding,
    _ request: (group: WireID, operation: UInt64),
    ports: [String: PingExchange.Port],
    for driver: NodeDriver
  ) {
    let group: GroupSettings? = driver.settings(of: request.group)
    let isAwaited: Bool = group.map { awaited.contains($0.name) } ?? false
    let order = ForwardingOrder(
      forwarding,
      group: group,
      id: request.group,
      settings: driver.settings,
      ports: ports,
      // In all other cases, this host's sockets on the VIPs are stale.
      hasConnections: isAwaited || driver.holds(request.group) || !draining.isDisjoint(with: forwarding.addresses)
    )
    forwarder.forward(order, operation: request.operation, for: driver.bound)
  }
}
