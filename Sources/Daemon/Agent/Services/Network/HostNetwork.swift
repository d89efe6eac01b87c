// This host's addresses and interfaces as the kernel reports them, including changes made outside Baton.

import Base
import Control
import Election
import Glibc
import Journal
import LinuxNetwork
import NIOCore
import Settings
import Synchronization
import System

/// Adds and removes the node's VIPs, and reports external network changes to it. Used on the heartbeat loop only.
final class HostNetwork {
  private(set) var view = HostView()
  let linkChecks: LinkService
  var observers: [any HostService] = []
  /// The interfaces as last reported to the observers.
  private var interfaces: OwnInterfaces?
  /// Tracks whether the node's own heartbeat addresses are usable on this host.
  private(set) var own = OwnAddresses()
  /// The results of address changes that have not yet been passed to the node.
  private var answers = BatchQueue<Answer>()
  private var reading = Reading.none
  /// Whether any group has routes. The kernel drops them with their interface, without an event.
  private var hasRoutes = false
  /// Which interfaces have the node's own addresses, on which they are usable, and the state last reported to the node.
  private var reach = Reach()
  private let kernel: Kernel
  private let lease: HostLease
  private let journal: JournalService
  /// The VIPs that this host cannot take, and why, as last reported to the node.
  private var bars: [VirtualAddress: AddressFault] = [:]
  /// How long the kernel took to add a group's VIPs.
  private(set) var additions = Histogram()
  private(set) var removals = Histogram()
  private(set) var refusedChanges: UInt64 = 0

  init(_ kernel: Kernel, _ lease: HostLease, _ journal: JournalService) {
    (self.kernel, self.lease, self.journal) = (kernel, lease, journal)
    linkChecks = LinkService(kernel, journal)
  }

  /// The configured addresses that Baton has put here, by the kernel's own report.
  var present: Set<VirtualAddress> { view.present }

  /// The routes and rules that should be here and are not, each with the cause.
  var missingRouting: [RoutingEntry: Errno] { kernel.missingRouting }

  /// Sets the addresses and interfaces to track. The caller must reread the kernel's tables afterwards.
  func configure(_ settings: ClusterSettings) {
    view.configure(settings)
    linkChecks.configure(settings)
    hasRoutes = settings.ownGroups.contains { !$0.routes.isEmpty }
    kernel.configure(settings.routingPlan)
  }

  // MARK: What the node wants

  private struct Answer: Sendable {
    let group: WireID
    let operation: UInt64
    let addresses: [VirtualAddress]
    let isToBePresent: Bool
    let took: Duration
    let removalBegan: Instant?
    let failure: String?

    /// The announcements of a few VIPs leave before a peer hears of the addition.
    var isSlowToAnnounce: Bool { isToBePresent && failure == nil && addresses.count > AnnouncementQueue.slotSize }

    var inputs: [Input] {
      let result: Input = .addressesChanged(group: group, operation: operation, failure: failure)
      if isSlowToAnnounce { return [.addressProgress(group: group, .announcing(true)), result] }
      guard failure == nil, let removalBegan, took > .milliseconds(1) else { return [result] }
      return [.addressProgress(group: group, .removing(operation: operation, since: removalBegan)), result]
    }
  }

  /// Adds or removes VIPs on this host. The result reaches the node as an input.
  ///
  /// - Parameter afterPortion: If given, the VIPs change a portion at a time, and this may queue work behind each.
  func change(
    _ addresses: [VirtualAddress],
    present isToBePresent: Bool,
    _ request: (group: WireID, operation: UInt64),
    for driver: NodeDriver,
    afterPortion: (([VirtualAddress]) -> Void)? = nil
  ) {
    let bound = NIOLoopBound((network: self, driver: driver), eventLoop: driver.eventLoop)
    let begun = BootClock.now
    if !isToBePresent { view.expectRemoval(of: addresses) }
    let lifetime: Duration = driver.addressLifetime.valid
    let firstFailure = Mutex<String?>(nil)
    var rest: ArraySlice<VirtualAddress> = addresses[...]
    while let afterPortion, rest.count > Group.portion {
      let portion = Array(rest.prefix(Group.portion))
      rest = rest.dropFirst(Group.portion)
      kernel.change(portion, present: isToBePresent, for: lifetime) { failure in
        firstFailure.withLock { (first: inout String?) in first = first ?? failure }
      }
      afterPortion(portion)
    }
    defer { afterPortion?(Array(rest)) }
    kernel.change(Array(rest), present: isToBePresent, for: lifetime) { [answers, kernel] failure in
      let answer = Answer(
        group: request.group,
        operation: request.operation,
        addresses: addresses,
        isToBePresent: isToBePresent,
        took: BootClock.now - begun,
        removalBegan: isToBePresent ? nil : kernel.removalBegan,
        failure: firstFailure.withLock { $0 } ?? failure
      )
      if answers.add(answer) { bound.execute { (network, driver) in network.handOver(answers.takeAll(), to: driver) } }
    }
  }

  private func handOver(_ answers: [Answer], to driver: NodeDriver) {
    for answer in answers {
      if answer.isToBePresent { additions.note(answer.took) } else { removals.note(answer.took) }
      if !answer.isToBePresent { view.endRemoval(of: answer.addresses) }
      if answer.failure == nil {
        view.change(answer.addresses, present: answer.isToBePresent)
      } else {
        refusedChanges += 1
      }
    }
    if answers.contains(where: { !$0.isToBePresent }) {
      driver.eventLoop.scheduleTask(in: .seconds(1)) { [kernel] in kernel.clearUp() }
    }
    report(view.bars, to: driver)
    driver.handleTogether(answers.flatMap(\.inputs))
    let announced: [Input] = answers.filter(\.isSlowToAnnounce).map {
      .addressProgress(group: $0.group, .announcing(false))
    }
    guard !announced.isEmpty else { return }
    // The kernel's thread gets to this after the announcements that the node has just asked for.
    kernel.perform { [bound = driver.bound] in bound.execute { $0.handleTogether(announced) } }
  }

  /// Renews the kernel's valid lifetime of these VIPs.
  func refresh(_ addresses: [VirtualAddress], for driver: NodeDriver) {
    kernel.change(addresses, present: true, isRefresh: true, for: driver.addressLifetime.valid) { [journal] failure in
      if let failure { journal.warn(failure) }
    }
  }

  // MARK: What the kernel reports

  func changed(_ events: [NetworkEvent], for driver: NodeDriver) {
    let mayChangeInterfaces: Bool = events.contains(where: Self.mayChangeInterfaces)
    // A reading that is under way may be older than these events.
    if mayChangeInterfaces, reading == .underWay { reading = .outdated }
    var mayNeedRoutes = false
    for event in events {
      if concernsOwnAddress(event, driver.settings) { readTables(for: driver) }
      switch event {
      case .link(let link):
        view.take(link)
        mayNeedRoutes = mayNeedRoutes || hasRoutes || link.needsRepair
        // A lost link is reported first, since a group that loses a VIP checks whether this node is still reachable. A
        // link that has just come up may not work yet.
        if !link.isUp { reportReach(to: driver) }
        for name in link.names where view.interfaces.contains(name) {
          mayNeedRoutes = true
          driver.handle(.link(interface: name, isUp: link.isUp))
        }
      case .linkRemoved(let name):
        if view.interfaces.contains(name), view.exists(name), !view.isUp(name) {
          // The link was already down, so the node will not log its removal. That is logged in a later task, so that it
          // follows the queued event about the lost carrier.
          let removal: Event = .linkChanged(interface: name, isUp: false, isMissing: true)
          driver.eventLoop.execute { [journal] in journal.note(removal) }
        }
        view.forgetLink(name)
        mayNeedRoutes = mayNeedRoutes || hasRoutes
        reportReach(to: driver)
        if view.interfaces.contains(name) { driver.handle(.link(interface: name, isUp: false)) }
      case .addressAdded(let address):
        view.add(address)
        mayNeedRoutes = mayNeedRoutes || concernsRoutes(address)
      case .addressRemoved(let address):
        // Netlink events lag behind changes, so the table is reread to see whether the VIP is still missing.
        if view.remove(address) { readTables(for: driver) }
        // Another VIP of the subnet may have to take the prefix over.
        let hadPrefix: Bool = address.isOurs && address.address.family == .v4 && address.prefixLength < 32
        mayNeedRoutes = mayNeedRoutes || hadPrefix || concernsRoutes(address)
      case .routingRemoved: mayNeedRoutes = true
      case .overflow:
        mayNeedRoutes = true
        readTables(for: driver)
      }
    }
    if mayChangeInterfaces { reportInterfaces(to: driver) }
    if mayNeedRoutes { kernel.reviewRoutes() }
    report(view.bars, to: driver)
  }

  /// Events about VIPs do not count, because every refresh of a VIP causes one.
  private static func mayChangeInterfaces(_ event: NetworkEvent) -> Bool {
    switch event {
    case .addressAdded(let address), .addressRemoved(let address): !address.isOurs
    case .link, .linkRemoved: true
    case .routingRemoved, .overflow: false
    }
  }

  private func reportInterfaces(to driver: NodeDriver) {
    let new: OwnInterfaces = view.ownInterfaces
    if exchange(&interfaces, with: new) != new {
      for observer in observers { observer.interfacesChanged(new, for: driver) }
    }
    linkChecks.review(view, for: driver)
  }

  private func concernsRoutes(_ address: InstalledAddress) -> Bool {
    !address.isOurs && (hasRoutes || view.interfaces.contains(address.interface) || view.isInSubnet(address.address))
  }

  /// Whether an event may change which of the node's own addresses work. An address is unusable during duplicate address
  /// detection, and a carrier may come late.
  private func concernsOwnAddress(_ event: NetworkEvent, _ settings: ClusterSettings) -> Bool {
    switch event {
    case .addressAdded(let address), .addressRemoved(let address):
      settings.node.boundAddresses.contains(address.address)
    case .link(let link): reach.interfaces.contains(link.name)
    case .linkRemoved(let name): reach.interfaces.contains(name)
    case .routingRemoved, .overflow: false
    }
  }

  private enum Reading {
    case none
    case underWay
    /// Something changed during the current read of the tables, so another read must follow.
    case outdated
  }

  /// Rereads the addresses on the kernel thread, after all jobs submitted earlier. Events keep the links up to date.
  func readTables(for driver: NodeDriver) {
    guard reading == .none else { return reading = .outdated }
    reading = .underWay
    // The answer to a later addition must not join an earlier batch and overtake this reading, which lacks its VIPs.
    answers = BatchQueue()
    let bound = NIOLoopBound((network: self, driver: driver), eventLoop: driver.eventLoop)
    let indexes = Set<Int32>(view.links.keys)
    kernel.perform { [kernel, journal] in
      do throws(SystemError) {
        let addresses: [InstalledAddress] = try kernel.addresses(on: indexes)
        bound.execute { (network, driver) in
          network.take(addresses: addresses + network.view.addresses(beyond: indexes), for: driver)
          network.endReading(for: driver)
        }
      } catch {
        journal.warn("\(error); what changed meanwhile may have gone unnoticed")
        bound.execute { $0.network.endReading(for: $0.driver) }
      }
    }
  }

  private func endReading(for driver: NodeDriver) {
    let isOutdated = reading == .outdated
    reading = .none
    if isOutdated { readTables(for: driver) }
  }

  /// Reports the state of a new configuration's interfaces and addresses before it is applied, so that the node does
  /// not take an unusable VIP for usable. The caller must reread the tables once it is applied.
  func prepare(for settings: ClusterSettings, _ driver: NodeDriver) {
    let former = view.interfaces
    configure(settings)
    driver.handle(view.interfaces.subtracting(former).map { .link(interface: $0, isUp: view.isUp($0)) })
    // The old faults are kept, because the groups still have the old configuration's addresses.
    report(view.bars.merging(bars) { new, _ in new }, to: driver)
  }

  func take(links: [Link], addresses: [InstalledAddress], for driver: NodeDriver) {
    view.take(links: links, addresses: [])
    take(addresses: addresses, for: driver)
  }

  private func take(addresses: [InstalledAddress], for driver: NodeDriver) {
    view.take(addresses: addresses)
    reportInterfaces(to: driver)
    takeReach(addresses, for: driver)
    for interface in view.interfaces { driver.handle(.link(interface: interface, isUp: view.isUp(interface))) }
    report(view.bars, to: driver)
    for address in own.take(addresses, for: driver.settings.node.boundAddresses) {
      journal.note(.ownAddress(address, own.faults[address]))
    }
    let losses = (driver.held + driver.draining).compactMap { group, addresses -> Input? in
      let lost = addresses.filter { !view.present.contains($0) }
      return lost.isEmpty ? nil : .addressesLost(group: group, lost)
    }
    if !losses.isEmpty { driver.handleTogether(losses) }
  }

  /// The interfaces that carry the node's own addresses.
  private struct Reach {
    var interfaces: Set<String> = []
    var answering: Set<String> = []
    var told = Told(isThere: true, interfaces: [])

    struct Told: Equatable {
      let isThere: Bool
      let interfaces: Set<String>
    }
  }

  /// Finds the interfaces that carry the node's own addresses, and reports a change to the node.
  private func takeReach(_ addresses: [InstalledAddress], for driver: NodeDriver) {
    let wanted = driver.settings.node.boundAddresses
    let found = addresses.filter { wanted.contains($0.address) }
    reach.interfaces = Set(found.flatMap { view.names(of: $0.interfaceIndex) })
    reach.answering = Set(found.filter(\.answers).compactMap { view.links[$0.interfaceIndex]?.name })
    reportReach(to: driver)
  }

  /// Tells the node whether any of its own addresses is usable on an interface that has a carrier.
  private func reportReach(to driver: NodeDriver) {
    let isThere =
      reach.answering.contains(where: view.isUp) || driver.settings.node.boundAddresses.contains(where: \.isLoopback)
    let news = Reach.Told(isThere: isThere, interfaces: reach.interfaces)
    guard news != reach.told else { return }
    reach.told = news
    driver.handle(.reach(isThere, through: reach.interfaces))
  }

  /// Reports changes in the VIPs that this host cannot take. The gate does not cover the host's own addresses.
  private func report(_ new: [VirtualAddress: AddressFault], to driver: NodeDriver) {
    guard new != bars else { return }
    let freed = Set(bars.filter { if case .port = $0.value { new[$0.key] == nil } else { false } }.keys)
    bars = new
    let own = Set(new.filter { $0.value == .ownAddress }.keys)
    if let loss = lease.spare(own, until: driver.leaseEnds) { driver.handle(.leaseLost(loss)) }
    driver.handle(.addressFaults(new))
    guard !freed.isEmpty else { return }
    // While the interface was a port, neighbours learned the MAC address of its bridge or bond.
    for group in driver.settings.groups where group.virtualAddresses.contains(where: freed.contains) {
      driver.handle(.neighboursOutdated(group: WireID(name: group.name)))
    }
  }
}
