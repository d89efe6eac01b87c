// Connects the node to the BGP speaker process. Routes and lease renewals go to the speaker, and the states of the BGP
// sessions come back as node inputs and journal events.

import BGP
import Base
import ConfigFile
import ControlServer
import Election
import Journal
import LinuxNetwork
import NIOCore
import Settings
import Speaker
import System

/// Carries out the effects on BGP routes. Used on the heartbeat loop only.
final class HostSpeaker: HostService {
  let link = SpeakerLink()
  /// The status of the BGP session with each configured router.
  private var sessions: [BGPSessionStatus] = []
  /// Why no speaker process is running; nil if there is no such problem.
  private var problem: String?
  private let program: Program
  private let journal: JournalService
  /// The timer that tells the speaker when the lease expires. Nil until a BGP peer has been configured.
  private var timer: LeaseTimer?
  private var isWanted: Bool = false
  private var leaseEnds: Instant?
  /// When the speaker's lease timer expires.
  private var timerEnds: Instant?
  private var hasRoutes: Bool = false
  /// The BGP session state last reported to the node.
  private var told: Input = .bgpSessions([])

  /// How long BGP sessions outlast the lease while they carry no routes. Such BGP sessions attract no traffic, and an
  /// agent that is merely late will still need them.
  private static let grace: Duration = .seconds(2)

  init(_ program: Program, _ journal: JournalService) { (self.program, self.journal) = (program, journal) }

  /// Passes a newly applied configuration on to the speaker.
  ///
  /// - Parameter plan: Nil if this node has no BGP peers.
  func configure(_ plan: SpeakerPlan?, virtual: Set<IPAddress>, for driver: NodeDriver) {
    if plan == nil { problem = nil }
    isWanted = plan != nil
    driver.eventLoop.retry { [self] in !isWanted || timer != nil || begin(for: driver) }
    link.change { ($0.plan, $0.virtual, $0.addressesVersion) = (plan, virtual, $0.addressesVersion + 1) }
    let ids: [String] = plan?.settings.peers.map(\.id) ?? []
    show(ids.map { id in sessions.first { $0.peer == id } ?? BGPSessionStatus(peer: id) }, for: driver)
  }

  /// Returns false if the host lacks a descriptor or a thread.
  private func begin(for driver: NodeDriver) -> Bool {
    let new: LeaseTimer
    do throws(SystemError) { new = try LeaseTimer() } catch {
      fail("\(error)")
      return false
    }
    let bound = NIOLoopBound((speaker: self, driver: driver), eventLoop: driver.eventLoop)
    let start: SpeakerLink.Start = { [program] () throws(Errno) in try program.startSpeaker(timer: new.descriptor) }
    guard link.begin(start, report: { news in bound.execute { $0.speaker.take(news, for: $0.driver) } }) else {
      fail("out of threads or descriptors")
      return false
    }
    timer = new
    if let leaseEnds { renew(until: leaseEnds, for: driver) }
    return true
  }

  private func fail(_ cause: String) {
    if cause != problem { journal.note(.bgp(.speakerFailed(cause))) }
    problem = cause
  }

  // MARK: What the node wants

  /// Extends the speaker's timer, so that the BGP sessions last as long as the lease and the gate.
  func renew(until end: Instant, for driver: NodeDriver) {
    leaseEnds = end
    guard let timer else { return }
    let new: Instant = end + (hasRoutes ? Timing.kernelTick : Self.grace)
    timer.set(until: new)
    // The clock is read last, so that no expiry that the speaker has seen is missed here.
    guard let former = exchange(&timerEnds, with: new), BootClock.now >= former else { return }
    // The speaker is resumed in a later task, because the node may not yet have noticed its lost lease and withdrawn
    // its routes.
    driver.eventLoop.execute { [link] in link.change { $0.resumptions += 1 } }
  }

  func announce(
    _ addresses: [VirtualAddress],
    of group: WireID,
    term: UInt64?,
    isPrepended: Bool,
    for driver: NodeDriver
  ) {
    let communities: [BGPCommunity] = driver.settings(of: group)?.delivery.bgp?.communities ?? []
    let preference: UInt32? = term.map { min(UInt32(clamping: $0), BGPRoute.highestPreference) }
    if !hasRoutes {
      hasRoutes = true
      if let end = driver.leaseEnds { renew(until: end, for: driver) }
    }
    link.change { wishes in
      for virtual in addresses {
        let network = IPNetwork(of: virtual.address, prefixLength: virtual.address.width)
        wishes.routes[virtual.address] = BGPRoute(
          network: network,
          preference: preference,
          communities: communities,
          isPrepended: isPrepended
        )
      }
      wishes.routesVersion += 1
    }
  }

  func withdraw(_ addresses: [VirtualAddress]) {
    guard hasRoutes else { return }
    link.change { wishes in
      for virtual in addresses { wishes.routes[virtual.address] = nil }
      wishes.routesVersion += 1
      hasRoutes = !wishes.routes.isEmpty
    }
  }

  // MARK: What happens

  func report(to snapshot: inout Snapshot) { (snapshot.bgpSessions, snapshot.speakerProblem) = (sessions, problem) }

  func networkChanged(_ events: [NetworkEvent], for driver: NodeDriver) {
    guard !sessions.isEmpty else { return }
    let matters: Bool = events.contains { (event: NetworkEvent) in
      switch event {
      case .addressAdded(let address), .addressRemoved(let address): !address.isOurs
      case .link, .linkRemoved, .overflow: true
      case .routingRemoved: false
      }
    }
    if matters { link.change { $0.addressesVersion += 1 } }
  }

  private func take(_ news: SpeakerLink.News, for driver: NodeDriver) {
    guard !sessions.isEmpty else { return }
    if case .lost(let cause) = news { fail(cause) } else { problem = nil }
    let new: [BGPSessionStatus] = sessions.map { (former: BGPSessionStatus) in
      switch news {
      // The speaker's report may predate a reload, so only the configured peers are taken from it.
      case .sessions(let all): return all.first { $0.peer == former.peer } ?? former
      case .lost(let cause):
        var status = BGPSessionStatus(peer: former.peer)
        status.since = former.state == .established ? BootClock.now : former.since
        status.lastError = former.state == .established ? BGPFailure(.local, cause) : former.lastError
        return status
      }
    }
    show(new, for: driver)
  }

  /// The number of BGP sessions in each state. A BGP session that carries no address family counts as down.
  private var count: BGPSessionCount {
    let down: [BGPSessionStatus] = sessions.filter(\.families.isEmpty)
    return BGPSessionCount(
      established: sessions.count - down.count,
      down: down.count,
      silent: sessions.count { $0.isSilent && !$0.families.isEmpty },
      isRenewing: !down.isEmpty && down.allSatisfy(\.isRenewing)
    )
  }

  private func show(_ new: [BGPSessionStatus], for driver: NodeDriver) {
    for former in sessions where former.state == .established && !new.contains(where: { $0.peer == former.peer }) {
      journal.note(.bgp(.down(peer: former.peer, nil)))
    }
    for status in new {
      for event in BGPEvent.changes(from: sessions.first { $0.peer == status.peer }, to: status) {
        journal.note(.bgp(event))
      }
    }
    sessions = new
    let established: [BGPSessionStatus] = new.filter { $0.state == .established }
    let carried = Set(established.flatMap(\.families))
    let heard: [IPAddress.Family] = established.filter { !$0.isSilent }.flatMap(\.families)
    let input: Input = .bgpSessions(carried, silent: carried.subtracting(heard), count: count)
    guard exchange(&told, with: input) != input else { return }
    driver.hearSessions?(carried, driver)
    driver.handle(input)
  }
}

extension SpeakerPlan {
  /// Returns nil for a node without BGP peers.
  init?(_ settings: ClusterSettings, _ passwords: BGPPasswords) {
    guard let bgp: BGPSettings = settings.bgp, !bgp.peers.isEmpty else { return nil }
    var byFile: [String: [UInt8]] = [:]
    for peer in bgp.peers { if let file: String = peer.passwordFile { byFile[file] = passwords[peer] } }
    self.init(bgp, node: settings.node.name, passwords: byFile)
  }
}
