// Announces this host's VIPs at a rate that switches tolerate, and again when neighbours' caches may be stale.

import Base
import Election
import Journal
import LinuxNetwork
import NIOCore
import Settings
import Synchronization
import System

/// Announces addresses. Used on the heartbeat loop only.
final class Neighbours: HostService {
  private let kernel: Kernel
  private let journal: JournalService
  private var queue = AnnouncementQueue()
  private var arpQueue = ARPQueue()
  /// Whether the timer for the queues' next time slot is running.
  private var isPaced = false
  private var links: [Int32: Link] = [:]
  /// The groups whose VIPs get their first frames while they are being added.
  private var arrivals: [WireID: Arrival] = [:]
  private(set) var conflicts: ConflictWatch?
  /// When another host was last heard to have an address of this node.
  private var duplicateHeardAt: Instant?

  private final class Arrival: Sendable {
    let isCancelled = Atomic<Bool>(false)
  }

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  /// Announces VIPs once by gratuitous ARP or neighbour advertisement, subject to the rate limit.
  ///
  /// - Parameter isFirst: Whether the neighbours' caches may still point to another host, as after a takeover.
  func announce(_ addresses: [VirtualAddress], of group: WireID, isFirst: Bool, for driver: NodeDriver) {
    let (budgeted, others) = split(addresses, of: group, for: driver)
    if isFirst {
      for address in budgeted {
        kernel.arp.note(.announcement, at: BootClock.now)
        send(ARPQueue.Frame(kind: .request, address: address, group: group), for: driver)
      }
    }
    let lacksFirstFrames: Bool = isFirst && arrivals.removeValue(forKey: group) == nil
    if !others.isEmpty {
      let round = AnnouncementQueue.Round(group: group, addresses: others)
      switch queue.add(round, isFirst: isFirst) {
      case .send: send(round, isBrief: false, for: driver)
      case .sendFirstFrames: if lacksFirstFrames { send(round, isBrief: true, for: driver) }
      case .wait: break
      }
    }
    arpQueue.add(isFirst ? [.reply, .probe] : ARPQueue.Kind.allCases, for: budgeted, of: group)
    sendWaitingFrames(for: driver)
    awaitSlot(for: driver)
  }

  /// Sends the first frames for VIPs as soon as the kernel has added them. The group's first round then leaves those out.
  func announce(arriving addresses: [VirtualAddress], of group: WireID, for driver: NodeDriver) {
    let arrival: Arrival = arrivals[group] ?? Arrival()
    arrivals[group] = arrival
    // A kernel that hangs may get to this when the group is long served elsewhere. The first round reports any failure.
    kernel.announce(
      split(addresses, of: group, for: driver).others,
      on: interfaces(of: group, for: driver),
      isBrief: true,
      if: { !arrival.isCancelled.load(ordering: .relaxed) },
      completion: { _ in }
    )
  }

  /// Cancels the queued announcements of VIPs that are about to leave this host.
  func forget(_ addresses: [VirtualAddress], of group: WireID) {
    if let arrival = arrivals.removeValue(forKey: group) { arrival.isCancelled.store(true, ordering: .relaxed) }
    queue.remove(addresses, of: group)
    arpQueue.remove(addresses)
  }

  /// Separates the addresses whose frames wait for the ARP budget. A configured `interval` overrides the budget.
  private func split(_ addresses: [VirtualAddress], of group: WireID, for driver: NodeDriver)
    -> (budgeted: [VirtualAddress], others: [VirtualAddress])
  {
    guard kernel.arp.isLimited, driver.settings(of: group)?.delivery.announcement.interval == nil else {
      return ([], addresses)
    }
    return (addresses.filter { $0.address.family == .v4 }, addresses.filter { $0.address.family == .v6 })
  }

  /// The next slot also waits until the kernel has sent this one. A frame can be slow, since it is copied to each macvlan,
  /// and address changes would wait behind the backlog.
  private func awaitSlot(for driver: NodeDriver) {
    guard !isPaced else { return }
    isPaced = true
    let bound = NIOLoopBound((neighbours: self, driver: driver), eventLoop: driver.eventLoop)
    let next: NIODeadline = driver.eventLoop.now + TimeAmount(AnnouncementQueue.slot)
    kernel.perform {
      bound.eventLoop.scheduleTask(deadline: next) { bound.value.neighbours.startSlot(for: bound.value.driver) }
    }
  }

  private func startSlot(for driver: NodeDriver) {
    isPaced = false
    let rounds: [AnnouncementQueue.Round]? = queue.nextSlot()
    for round in rounds ?? [] { send(round, isBrief: false, for: driver) }
    sendWaitingFrames(for: driver)
    if rounds != nil || !arpQueue.isEmpty { awaitSlot(for: driver) }
  }

  private func sendWaitingFrames(for driver: NodeDriver) {
    for frame in arpQueue.take(within: kernel.arp, at: BootClock.now) { send(frame, for: driver) }
  }

  private func send(_ frame: ARPQueue.Frame, for driver: NodeDriver) {
    let round = AnnouncementQueue.Round(group: frame.group, addresses: [frame.address])
    switch frame.kind {
    case .request: send(round, isBrief: true, for: driver)
    case .reply: send(round, isBrief: true, form: .reply, for: driver)
    case .probe: kernel.ask(about: round.addresses, on: interfaces(of: frame.group, for: driver))
    }
  }

  private func send(
    _ round: AnnouncementQueue.Round,
    isBrief: Bool,
    form: ARPFrame.Form = .request,
    for driver: NodeDriver
  ) {
    let bound = driver.bound
    let chosen: [String] = interfaces(of: round.group, for: driver)
    kernel.announce(round.addresses, on: chosen, isBrief: isBrief, form: form) { [journal] failure in
      // The rest of the round follows a lone request, and reports the same failure.
      guard let failure, !isBrief || form == .reply else { return }
      bound.execute {
        journal.note(.group($0.settings(of: round.group)?.name ?? "\(round.group)", .addressesFailed(failure)))
      }
    }
  }

  private func interfaces(of group: WireID, for driver: NodeDriver) -> [String] {
    driver.settings(of: group)?.delivery.announcement.interfaces ?? []
  }

  // MARK: Foreign owners

  /// Queries the link for a host outside the cluster that uses one of these VIPs, before this host adds them.
  func ask(about addresses: [VirtualAddress], of group: WireID, for driver: NodeDriver) {
    let (budgeted, others) = split(addresses, of: group, for: driver)
    if !others.isEmpty { kernel.ask(about: others, on: interfaces(of: group, for: driver)) }
    arpQueue.add([.probe], for: budgeted, of: group)
    sendWaitingFrames(for: driver)
    if !arpQueue.isEmpty { awaitSlot(for: driver) }
  }

  /// Starts watching for hosts outside the cluster that use one of its addresses.
  func start(on host: OpenedHost, for driver: NodeDriver) {
    links = Dictionary(host.links)
    kernel.arp.configure(driver.settings)
    do throws(SystemError) {
      let watch = try ConflictWatch()
      try watch.configure(driver.settings)
      let neighbours = NIOLoopBound(self, eventLoop: driver.eventLoop)
      watch.start { [bound = driver.bound] claims in
        bound.execute { driver in
          for claim in claims {
            if driver.settings.node.boundAddresses.contains(claim.address) {
              neighbours.value.noteDuplicate(claim.address)
            }
            for group in driver.settings.groups
            where group.virtualAddresses.contains(where: { $0.address == claim.address }) {
              driver.handle(.addressClaimed(group: WireID(name: group.name), claim))
            }
          }
        }
      }
      conflicts = watch
    } catch {
      journal.warn("\(error): address conflicts will not be detected")
    }
  }

  /// Logs that another host, such as a clone, uses one of this node's own addresses. The claims recur, so this logs at
  /// most once a minute.
  private func noteDuplicate(_ address: IPAddress) {
    let now = BootClock.now
    if let heardAt = duplicateHeardAt, now - heardAt < .seconds(60) { return }
    duplicateHeardAt = now
    journal.note(.ownAddress(address, .duplicate))
  }

  func configure(_ settings: ClusterSettings) {
    kernel.arp.configure(settings)
    // This runs on the kernel thread: it is slow for thousands of addresses, and must precede the next ARP query.
    kernel.perform { [conflicts, journal] in
      do throws(SystemError) {
        try conflicts?.configure(settings)
      } catch {
        journal.warn("\(error)")
      }
    }
  }

  // MARK: What is outdated

  /// Announces addresses again on an interface whose MAC address has changed, such as a bridge whose ports change, or
  /// that has come back up, since a switch may have forgotten it.
  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver) {
    for event in events {
      if case .linkRemoved(let name) = event { links.remove(named: name) }
      guard case .link(let link) = event else { continue }
      guard let former = links.updateValue(link, forKey: link.index), link.isUp, link.hasNeighbours,
        former.hardwareAddress != link.hardwareAddress || !former.isUp
      else { continue }
      if !former.isUp { findHosts(behind: link, for: driver) }
      kernel.announce(own: driver.settings.node.addresses, on: link.name)
      for group in driver.settings.groups where isAnnounced(group, on: link) {
        driver.handle(.neighboursOutdated(group: WireID(name: group.name)))
      }
    }
  }

  /// Resolves neighbours, above all peers, after a link returns. Repeats, since the switch may not forward yet.
  private func findHosts(behind link: Link, for driver: NodeDriver) {
    for milliseconds in [20, 60, 140, 300, 620, 1260, 2540] as [Int64] {
      driver.eventLoop.scheduleTask(in: .milliseconds(milliseconds)) { [kernel] in
        kernel.perform { NeighbourTable.askAnew(on: link.index) }
      }
    }
  }

  /// Whether the neighbours on an interface are told of a group's addresses.
  private func isAnnounced(_ group: GroupSettings, on link: Link) -> Bool {
    let chosen = group.delivery.announcement.interfaces
    guard chosen.isEmpty else { return chosen.contains(link.name) }
    let quiet = Set(links.values.filter { !$0.hasNeighbours }.map(\.name))
    return group.virtualAddresses.contains { $0.interface == link.name || quiet.contains($0.interface) }
  }
}
