// Carries the standbys' findings about unreachable VIPs to all nodes, and operators' requests for a fresh check to the
// standbys. The notes travel in heartbeats without groups, and only while there is something to say.

import Base
import Control
import ControlServer
import Election
import Heartbeats
import NIOCore
import Settings
import System

/// Exchanges `ReachNote`s with the peers. Used on the heartbeat loop only.
final class ReachExchange: ReachMessenger {
  private struct Key: Hashable {
    let group: WireID
    /// The name of the node that has asked for the VIP.
    let asker: String
  }

  private struct Verdict {
    let note: ReachNote
    let since: Instant
    let expires: Instant
  }

  /// An operator's request that waits for some nodes.
  private struct Wait {
    let request: ReachNote
    let deadline: Instant
    let completion: @Sendable () -> Void
    var awaited: Set<String>
  }

  /// Nil for a witness.
  private let check: VIPCheck?
  private let publishedPorts: PublishedPortWatch?
  private let outages: OutageExchange
  private var verdicts: [Key: Verdict] = [:]
  /// The VIPs whose clients a node would not forward to its containers, by its own account.
  private var unforwarded: [Key: (vip: IPAddress, since: Instant, expires: Instant)] = [:]
  private var waits: [Wait] = []
  /// The latest requests of peers, which repeat them until they hear the result.
  private var served: [(number: UInt32, isDone: Bool)] = []
  /// The notes for the heartbeats that are being sent right now.
  private var outgoing: [ReachNote] = []
  private var hasTimer: Bool = false

  /// Earlier releases skip the notes, and would never reply.
  private static let firstVersion = Version(0, 6, 0)
  /// A standby repeats its findings after each round, so this outlasts two lost heartbeats.
  private static let lifetime: Duration = VIPCheck.period * 3 + .seconds(1)
  /// This many notes fit into a datagram that is safe on any path.
  private static let mostPerHeartbeat: Int = 5
  private static let mostServed: Int = 64

  init(_ check: VIPCheck?, _ publishedPorts: PublishedPortWatch?, _ outages: OutageExchange) {
    (self.check, self.publishedPorts, self.outages) = (check, publishedPorts, outages)
    publishedPorts?.messenger = self
    check?.messenger = self
  }

  // MARK: Operators

  /// Has all standbys check one group, or all, and calls `completion` once their findings are here.
  func checkNow(_ name: String?, pings: Bool, for driver: NodeDriver, _ completion: @escaping @Sendable () -> Void) {
    let group: WireID = name.map { WireID(name: $0) } ?? WireID.none
    let request = ReachNote(pings ? .pingRequest : .request, group: group, number: .random(in: .min ... .max))
    let here: String = driver.settings.node.name
    let peers: [String] = listeners(driver).map { driver.settings.nodes[$0] }.filter { !$0.isWitness }.map(\.name)
    let deadline: Instant = BootClock.now + VIPCheck.patience + .seconds(1)
    let awaited = Set(check == nil ? peers : peers + [here])
    waits.append(Wait(request: request, deadline: deadline, completion: completion, awaited: awaited))
    run(request, for: driver) { [self] in
      take(ReachNote(.done, group: group, number: request.number), from: here, driver)
    }
    review(driver, repeatsRequests: true)
  }

  func report(to snapshot: inout Snapshot, _ driver: NodeDriver) {
    for (group, finding) in findings(driver) { snapshot.unansweredVIPs[group] = finding.report }
    for (key, entry) in unforwarded where BootClock.now < entry.expires {
      snapshot.unforwardedVIPs[key.group, default: [:]][key.asker] = entry.vip
    }
  }

  // MARK: Heartbeats

  func publish(_ notes: [ReachNote], for driver: NodeDriver) {
    for node in listeners(driver) { send(notes, to: node, driver) }
    for note in notes { take(note, from: driver.settings.node.name, driver) }
  }

  func ask(_ node: Int, _ note: ReachNote, for driver: NodeDriver) -> Bool {
    guard listeners(driver).contains(node) else { return false }
    send([note], to: node, driver)
    return true
  }

  func loaded(_ heartbeat: Heartbeat) -> Heartbeat {
    guard !outgoing.isEmpty, heartbeat.groups.isEmpty else { return heartbeat }
    var heartbeat: Heartbeat = heartbeat
    heartbeat.reachNotes = outgoing
    return heartbeat
  }

  func hear(_ heartbeat: Heartbeat, for driver: NodeDriver) {
    // A heartbeat from an incarnation that the node has not admitted may be a replay.
    guard let session = driver.peers.first(where: { $0.id == heartbeat.sender }), session.bootID == heartbeat.bootID
    else { return }
    for note in heartbeat.reachNotes { take(note, from: driver.settings.nodes[session.node].name, driver) }
  }

  /// The peers that would receive notes now.
  private func listeners(_ driver: NodeDriver) -> [Int] {
    driver.peers.compactMap { (session: PeerSession) -> Int? in
      guard let version = session.report?.version, version >= Self.firstVersion else { return nil }
      return driver.isTwoWay(with: session.node) ? session.node : nil
    }
  }

  private func send(_ notes: [ReachNote], to node: Int, _ driver: NodeDriver) {
    for start in stride(from: 0, to: notes.count, by: Self.mostPerHeartbeat) {
      outgoing = Array(notes[start...].prefix(Self.mostPerHeartbeat))
      driver.handle(.sendEmpty(to: node))
    }
    outgoing = []
  }

  private func send(_ notes: [ReachNote], to name: String, _ driver: NodeDriver) {
    if let node = driver.settings.nodes.firstIndex(where: { $0.name == name }) { send(notes, to: node, driver) }
  }

  private func take(_ note: ReachNote, from sender: String, _ driver: NodeDriver) {
    let now: Instant = BootClock.now
    switch note.kind {
    case .request, .pingRequest: serve(note, of: sender, driver)
    case .done:
      for index in waits.indices where waits[index].request.number == note.number {
        waits[index].awaited.remove(sender)
      }
      review(driver)
    case .forwarded:
      if unforwarded.removeValue(forKey: Key(group: note.group, asker: sender)) != nil { setTimer(driver) }
    case .unforwarded:
      guard driver.settings(of: note.group) != nil, let vip = note.addresses.first else { return }
      let key = Key(group: note.group, asker: sender)
      unforwarded[key] = (vip, unforwarded[key]?.since ?? now, now + Self.lifetime)
      setTimer(driver)
    case .cleared:
      if verdicts.removeValue(forKey: Key(group: note.group, asker: sender)) != nil { setTimer(driver) }
    case .unanswered, .unpinged:
      guard driver.settings(of: note.group) != nil else { return }
      let since: Instant = now - .milliseconds(Int64(note.number) * 100)
      verdicts[Key(group: note.group, asker: sender)] = Verdict(note: note, since: since, expires: now + Self.lifetime)
      setTimer(driver)
    case .addressQuery:
      if let reply = check?.reply(to: note, for: driver) { send([reply], to: sender, driver) }
    case .addressReply: check?.take(reply: note)
    }
  }

  private func serve(_ request: ReachNote, of peer: String, _ driver: NodeDriver) {
    let confirm: () -> Void = { [self] in
      // The findings share the confirmation's datagram, so that it cannot arrive without them.
      let all: [ReachNote] = check?.findings(at: BootClock.now) ?? []
      let wanted: [ReachNote] = all.filter { request.group == WireID.none || $0.group == request.group }
      let done = ReachNote(.done, group: request.group, number: request.number)
      send(Array(wanted.prefix(Self.mostPerHeartbeat - 1)) + [done], to: peer, driver)
    }
    if let known = served.first(where: { $0.number == request.number }) {
      if known.isDone { confirm() }
      return
    }
    served = Array(served.suffix(Self.mostServed)) + [(number: request.number, isDone: false)]
    run(request, for: driver) { [self] in
      if let index = served.firstIndex(where: { $0.number == request.number }) { served[index].isDone = true }
      confirm()
    }
  }

  private func run(_ request: ReachNote, for driver: NodeDriver, completion: @escaping () -> Void) {
    let group: WireID? = request.group == WireID.none ? nil : request.group
    var pending: Int = 2
    let finish: () -> Void = {
      pending -= 1
      if pending == 0 { completion() }
    }
    publishedPorts?.check(for: driver, completion: finish)
    check?.check(group, pings: request.kind == .pingRequest, for: driver, completion: finish)
  }

  // MARK: Findings

  private struct Finding {
    let report: UnansweredVIPReport
    let since: Instant
    /// The master's index; nil for a VRRP router outside the cluster.
    let master: Int?
  }

  /// Returns the finding about each group's present master. One that is only about a ping comes last.
  private func findings(_ driver: NodeDriver) -> [WireID: Finding] {
    var all: [WireID: Finding] = [:]
    for (key, verdict) in verdicts.sorted(by: { $0.key.asker < $1.key.asker }) {
      guard all[key.group]?.report.pingOnly != false, let status = driver.status(of: key.group),
        let vip = verdict.note.addresses.first
      else { continue }
      let node: Int? = driver.settings.nodes.firstIndex { WireID(name: $0.name) == verdict.note.master }
      var master: String? = verdict.note.master == WireID.none ? status.router?.description : nil
      if let node, status.records[node]?.state == .master { master = driver.settings.nodes[node].name }
      guard let master else { continue }
      let isPing: Bool = verdict.note.kind == .unpinged
      let report = UnansweredVIPReport(address: "\(vip)", master: master, askedBy: key.asker, pingOnly: isPing)
      all[key.group] = Finding(report: report, since: verdict.since, master: node)
    }
    return all
  }

  /// Passes the findings to the availability records. The master keeps them, or else the standby of one that cannot.
  private func record(_ driver: NodeDriver) {
    let peers: [Int] = listeners(driver)
    var signs: [String: (since: Instant, cause: OutageCause)] = [:]
    for (group, finding) in findings(driver) where !finding.report.pingOnly {
      let standsIn: Bool =
        finding.report.askedBy == driver.settings.node.name && !peers.contains { $0 == finding.master }
      guard finding.master == driver.settings.here || standsIn, let name = driver.settings(of: group)?.name else {
        continue
      }
      signs[name] = (finding.since, OutageCause(.environment, finding.report.summary))
    }
    let here: String = driver.settings.node.name
    for (key, entry) in unforwarded where key.asker == here {
      guard let status = driver.status(of: key.group), status.state == .master else { continue }
      let cause = OutageCause(.environment, "master \(here) does not forward clients of \(entry.vip) to its container")
      signs[status.settings.name] = (max(entry.since, status.since), cause)
    }
    outages.note(unanswered: signs, for: driver)
  }

  /// Drops expired findings, and ends the waits that are over.
  private func review(_ driver: NodeDriver, repeatsRequests: Bool = false) {
    let now: Instant = BootClock.now
    verdicts = verdicts.filter { now < $0.value.expires }
    unforwarded = unforwarded.filter { now < $0.value.expires }
    record(driver)
    let peers: [String] = listeners(driver).map { driver.settings.nodes[$0].name }
    for var wait in exchange(&waits, with: []) {
      wait.awaited.formIntersection(peers + [driver.settings.node.name])
      guard now < wait.deadline, !wait.awaited.isEmpty else {
        wait.completion()
        continue
      }
      waits.append(wait)
      guard repeatsRequests else { continue }
      for peer in peers where wait.awaited.contains(peer) { send([wait.request], to: peer, driver) }
    }
    if !waits.isEmpty || !verdicts.isEmpty { setTimer(driver) }
  }

  private func setTimer(_ driver: NodeDriver) {
    guard !hasTimer else { return }
    hasTimer = true
    let bound = NIOLoopBound((exchange: self, driver: driver), eventLoop: driver.eventLoop)
    driver.eventLoop.scheduleTask(in: .milliseconds(250)) {
      bound.value.exchange.hasTimer = false
      bound.value.exchange.review(bound.value.driver, repeatsRequests: true)
    }
  }
}
