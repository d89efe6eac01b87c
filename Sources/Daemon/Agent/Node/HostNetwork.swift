// This host's addresses and interfaces as the kernel reports them, including changes made outside Baton.

import Base
import Control
import Election
import Glibc
import Journal
import LinuxNetwork
import NIOCore
import Settings
import System

/// Changes addresses for a node, and reports to it what others change. Used on the heartbeat loop only.
final class HostNetwork {
  private(set) var view = HostView()
  /// Whether the node's own addresses are here.
  private(set) var own = OwnAddresses()
  /// The kernel's answers that the node has not got yet.
  private let answers = BatchQueue<Answer>()
  private var reading = Reading.none
  /// Whether any group has routes. They may use any interface, and the kernel drops them with it without an event.
  private var hasRoutes = false
  /// The interfaces that have the node's own addresses, those of them where one answers, and what the node was told.
  private var reach = Reach()
  private let kernel: Kernel
  private let lease: HostLease
  private let journal: JournalService
  /// What the node was told last of what bars this host.
  private var bars: [VirtualAddress: AddressFault] = [:]
  /// How long the kernel took to add and to remove the addresses of a group, and how often it refused.
  private(set) var additions = Histogram()
  private(set) var removals = Histogram()
  private(set) var refusedChanges: UInt64 = 0

  init(_ kernel: Kernel, _ lease: HostLease, _ journal: JournalService) {
    (self.kernel, self.lease, self.journal) = (kernel, lease, journal)
  }

  /// The configured addresses that Baton has put here, by the kernel's own report.
  var present: Set<VirtualAddress> { view.present }

  /// The routes and rules that should be here and are not, each with the cause.
  var missingRouting: [RoutingEntry: Errno] { kernel.missingRouting }

  /// Learns which addresses and interfaces the node cares for. The tables are to be read after that.
  func configure(_ settings: ClusterSettings) {
    view.configure(settings)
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
    let failure: String?
  }

  /// Puts addresses onto this host, or takes them off. The answer is an input of the node.
  func change(
    _ addresses: [VirtualAddress],
    present isToBePresent: Bool,
    _ request: (group: WireID, operation: UInt64),
    for driver: NodeDriver
  ) {
    let bound = NIOLoopBound((network: self, driver: driver), eventLoop: driver.eventLoop)
    let begun = BootClock.now
    if !isToBePresent { view.expectRemoval(of: addresses) }
    kernel.change(addresses, present: isToBePresent, for: driver.addressLifetime.valid) { [answers] failure in
      let answer = Answer(
        group: request.group,
        operation: request.operation,
        addresses: addresses,
        isToBePresent: isToBePresent,
        took: BootClock.now - begun,
        failure: failure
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
    driver.handleTogether(
      answers.map { .addressesChanged(group: $0.group, operation: $0.operation, failure: $0.failure) }
    )
  }

  /// Lets the kernel keep addresses for another lifetime.
  func refresh(_ addresses: [VirtualAddress], for driver: NodeDriver) {
    kernel.change(addresses, present: true, for: driver.addressLifetime.valid) { [journal] failure in
      if let failure { journal.warn(failure) }
    }
  }

  // MARK: What the kernel reports

  func changed(_ events: [NetworkEvent], for driver: NodeDriver) {
    var mayNeedRoutes = false
    for event in events {
      if concernsOwnAddress(event, driver.settings) { readTables(for: driver) }
      switch event {
      case .link(let link):
        view.take(link)
        mayNeedRoutes = mayNeedRoutes || hasRoutes || link.mark != nil
        // A group that loses an address asks whether anybody hears this node still. What has just come up may not
        // answer yet.
        if !link.isUp { reportReach(to: driver) }
        for name in link.names where view.interfaces.contains(name) {
          mayNeedRoutes = true
          driver.handle(.link(interface: name, isUp: link.isUp))
        }
      case .linkRemoved(let name):
        if view.interfaces.contains(name), view.exists(name), !view.isUp(name) {
          // The node sees no change. Its event about the carrier is still queued, and comes first.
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
        // Events trail behind deeds, so the table itself says whether it is still gone.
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
    if mayNeedRoutes { kernel.reviewRoutes() }
    report(view.bars, to: driver)
  }

  private func concernsRoutes(_ address: InstalledAddress) -> Bool {
    !address.isOurs && (hasRoutes || view.interfaces.contains(address.interface) || view.isInSubnet(address.address))
  }

  /// Whether it may change which of the node's own addresses work, or whether an interface may have IPv6. Duplicates of
  /// an address are looked for before it answers, a carrier may come late, and link-local addresses come and go with
  /// IPv6.
  private func concernsOwnAddress(_ event: NetworkEvent, _ settings: ClusterSettings) -> Bool {
    switch event {
    // Each refresh of a virtual address is reported, and that may be a link-local one.
    case .addressAdded(let address) where address.isOurs: settings.node.boundAddresses.contains(address.address)
    case .addressAdded(let address), .addressRemoved(let address):
      settings.node.boundAddresses.contains(address.address)
        || address.address.isLinkLocal && view.interfaces.contains(address.interface)
    case .link(let link): reach.interfaces.contains(link.name)
    case .linkRemoved(let name): reach.interfaces.contains(name)
    case .routingRemoved, .overflow: false
    }
  }

  private enum Reading {
    case none
    case underWay
    /// Something has changed since it began, so that it is followed by another one.
    case outdated
  }

  /// Reads the kernel's tables anew; on the kernel's thread, after all that was asked of it before.
  func readTables(for driver: NodeDriver, attempt: Int = 1) {
    guard reading == .none else { return reading = .outdated }
    reading = .underWay
    let bound = NIOLoopBound((network: self, driver: driver), eventLoop: driver.eventLoop)
    kernel.perform { [kernel, journal] in
      do throws(SystemError) {
        let links = try kernel.links()
        let addresses = try kernel.addresses()
        bound.execute { (network, driver) in
          network.take(links: links, addresses: addresses, for: driver)
          network.endReading(for: driver)
        }
      } catch  where error.code == EAGAIN {
        // Another program is changing many addresses. Read them once it has finished.
        if attempt == Self.quietAttempts {
          journal.warn("\(error); addresses keep changing, and other network changes go unnoticed until they settle")
        }
        bound.eventLoop.scheduleTask(in: .milliseconds(100)) {
          bound.value.network.reading = .none
          bound.value.network.readTables(for: bound.value.driver, attempt: attempt + 1)
        }
      } catch {
        journal.warn("\(error); what changed meanwhile may have gone unnoticed")
        bound.execute { $0.network.endReading(for: $0.driver) }
      }
    }
  }

  /// So often a reading may be interrupted before that is said: for five seconds or more.
  private static let quietAttempts = 50

  private func endReading(for driver: NodeDriver) {
    let isOutdated = reading == .outdated
    reading = .none
    if isOutdated { readTables(for: driver) }
  }

  /// Tells the node how this host stands to the interfaces and addresses of a configuration, before that comes into
  /// force: nothing new is taken for servable that is not. The tables are to be read once it is.
  func prepare(for settings: ClusterSettings, _ driver: NodeDriver) {
    let former = view.interfaces
    configure(settings)
    driver.handle(view.interfaces.subtracting(former).map { .link(interface: $0, isUp: view.isUp($0)) })
    // The groups still have their former addresses.
    report(view.bars.merging(bars) { new, _ in new }, to: driver)
  }

  func take(links: [Link], addresses: [InstalledAddress], for driver: NodeDriver) {
    view.take(links: links, addresses: addresses)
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

  /// Where the node's own addresses are.
  private struct Reach {
    var interfaces: Set<String> = []
    var answering: Set<String> = []
    var told = Told(isThere: true, interfaces: [])

    struct Told: Equatable {
      let isThere: Bool
      let interfaces: Set<String>
    }
  }

  /// Looks where the node's own addresses are.
  private func takeReach(_ addresses: [InstalledAddress], for driver: NodeDriver) {
    let wanted = driver.settings.node.boundAddresses
    let found = addresses.filter { wanted.contains($0.address) }
    reach.interfaces = Set(found.flatMap { view.names(of: $0.interfaceIndex) })
    reach.answering = Set(found.filter(\.answers).map(\.interface))
    reportReach(to: driver)
  }

  /// Notifies the node whether any of its own addresses answers here, and has a carrier.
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
