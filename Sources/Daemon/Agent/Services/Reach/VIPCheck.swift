// Checks on a standby that the master's VIPs answer ARP or neighbour discovery. The result moves nothing, since these
// answers are not authenticated. Docs/Design/Detection.md#unreachable-vips

import Base
import Election
import Heartbeats
import NIOCore
import Settings
import System

/// Carries the notes of a `VIPCheck` to the nodes.
protocol ReachMessenger: AnyObject {
  /// Sends findings, and their ends, to all nodes including this one.
  func publish(_ notes: [ReachNote], for driver: NodeDriver)
  /// Sends a note to one peer, and returns false if its release takes no part.
  func ask(_ node: Int, _ note: ReachNote, for driver: NodeDriver) -> Bool
}

/// Asks for the VIPs of other masters, every few seconds and on request. Used on the heartbeat loop only.
final class VIPCheck: HostService {
  private struct Request {
    let group: WireID?
    let pings: Bool
    let deadline: Instant
    let completion: () -> Void
    var asked: Set<VirtualAddress> = []
    var hasAskedAll: Bool = false
  }

  weak var messenger: (any ReachMessenger)?
  private let kernel: Kernel
  private let pinger: VIPPinger
  private var turns = VIPTurns()
  private var judge = ReachJudge()
  private var requests: [Request] = []
  /// The groups whose findings the nodes were last told.
  private var published: Set<WireID> = []
  /// When each of the latest frames was sent.
  private var sent: [Instant] = []
  private var dueAt: Instant = BootClock.now + VIPCheck.period
  private var isAsking: Bool = false
  private var timer: Scheduled<Void>?

  static let period: Duration = .seconds(3)
  /// A request is answered after this time, with whatever is known by then.
  static let patience: Duration = .seconds(5)
  /// The most frames within `window`. Switches limit the ARP frames of a port, and count the master's replies too.
  private static let mostFrames: Int = 4
  private static let window: Duration = .milliseconds(1_050)
  private static let retry: Duration = .milliseconds(50)

  init(_ kernel: Kernel, _ pinger: VIPPinger) { (self.kernel, self.pinger) = (kernel, pinger) }

  func start(on host: OpenedHost, for driver: NodeDriver) { didConfigure(driver.settings, for: driver) }

  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) {
    turns = VIPTurns(settings.ownGroups)
    judge.keep { driver.settings(of: $0.group)?.virtualAddresses.contains($0.vip) == true && turns.has($0.group) }
    wake(in: .zero, driver)
  }

  /// Checks one group, or all, now. The findings are published before `completion` is called.
  func check(_ group: WireID?, pings: Bool, for driver: NodeDriver, completion: @escaping () -> Void) {
    requests.append(
      Request(group: group, pings: pings, deadline: BootClock.now + Self.patience, completion: completion)
    )
    wake(in: .zero, driver)
  }

  func findings(at now: Instant) -> [ReachNote] {
    judge.findings.map { (doubt: ReachJudge.Doubt) -> ReachNote in
      Self.note(.unanswered, doubt.subject, number: UInt32(clamping: (now - doubt.since).nanoseconds / 100_000_000))
    }
  }

  /// Returns a master's reply to `addressQuery`; nil unless it holds the VIP, and has an address of its own beside it.
  func reply(to query: ReachNote, for driver: NodeDriver) -> ReachNote? {
    guard driver.holds(query.group), let address = query.addresses.first,
      let vip = driver.settings(of: query.group)?.virtualAddresses.first(where: { $0.address == address }),
      let own = pinger.ports[vip.interface]?.source(for: address)
    else { return nil }
    return ReachNote(.addressReply, group: query.group, addresses: [address, own.address])
  }

  func take(reply: ReachNote) {
    guard reply.addresses.count == 2 else { return }
    judge.note(control: reply.addresses[1], for: reply.addresses[0], of: reply.group)
  }

  // MARK: Rounds

  private func wake(in delay: Duration, _ driver: NodeDriver) {
    timer?.cancel()
    let bound = NIOLoopBound((check: self, driver: driver), eventLoop: driver.eventLoop)
    timer = driver.eventLoop.scheduleTask(in: TimeAmount(delay)) { bound.value.check.proceed(bound.value.driver) }
  }

  private func proceed(_ driver: NodeDriver) {
    guard !isAsking else { return }
    let now: Instant = BootClock.now
    judge.keep { subject($0.vip, of: $0.group, ServingMaster(of: $0.group, driver)) == $0 }
    if !published.isEmpty || !judge.findings.isEmpty { publish(at: now, driver) }
    for request in exchange(&requests, with: []) {
      let isOver: Bool = request.hasAskedAll && judge.undecided(in: request.group) == nil || now >= request.deadline
      if isOver { request.completion() } else { requests.append(request) }
    }
    if let index = requests.firstIndex(where: { !$0.hasAskedAll }) { return takeTurns(for: index, at: now, driver) }
    guard !requests.isEmpty || now >= dueAt else {
      if !turns.isEmpty { wake(in: dueAt - now, driver) }
      return
    }
    if let doubt = judge.undecided(in: requests.first?.group) { return compare(doubt, at: now, driver) }
    takeTurns(for: nil, at: now, driver)
  }

  private func subject(_ vip: VirtualAddress, of group: WireID, _ master: ServingMaster?) -> ReachSubject? {
    question(for: vip) == nil ? nil : master?.subject(vip, of: group)
  }

  private func question(for vip: VirtualAddress) -> ReachRound.Question? {
    pinger.upPort(named: vip.interface).flatMap { ReachRound.question(for: vip.address, on: $0) }
  }

  /// Asks once for each of the next VIPs, for the request with this index or as a routine.
  private func takeTurns(for index: Int?, at now: Instant, _ driver: NodeDriver) {
    let request: Request? = index.map { requests[$0] }
    // The standbys share the frames, since the master replies to all of them.
    let share: Int = max(Self.mostFrames / max(driver.settings.nodes.count { !$0.isWitness } - 1, 1), 1)
    let count: Int = min(share, Self.mostFrames - (request?.asked.count ?? 0))
    // Findings go first, so that a repair shows soon however many groups there are.
    let found: [ReachSubject] = judge.findings.map(\.subject).filter { (subject: ReachSubject) -> Bool in
      request.map { $0.group ?? subject.group == subject.group && !$0.asked.contains(subject.vip) } ?? true
    }
    var subjects = Array(found.prefix(request == nil ? 1 : count))
    var masters: [WireID: ServingMaster?] = [:]
    var next: VIPTurns = turns
    let first = Set(subjects.map(\.group))
    subjects += next.take(count - subjects.count, of: request?.group, isThorough: request != nil) { group, inTurn in
      if masters[group] == nil { masters.updateValue(ServingMaster(of: group, driver), forKey: group) }
      guard let master = masters[group] ?? nil, !first.contains(group) else { return nil }
      let vip: VirtualAddress = judge.doubts[group]?.subject.vip ?? inTurn
      // Right after a move, the new master needs its frames for announcements.
      let isWanted: Bool = request.map { !$0.asked.contains(vip) } ?? (now - master.standbySince >= Self.period)
      return isWanted ? subject(vip, of: group, master) : nil
    }
    // A request follows a move at once, and must not succeed because there was nothing to ask for yet.
    if request != nil, masters.values.contains(where: { $0?.isArriving == true }) {
      return wake(in: Self.retry, driver)
    }
    let round = ReachRound(questions: subjects.compactMap { question(for: $0.vip) }, pings: request?.pings == true)
    guard hasRoom(for: round, at: now, driver) else { return }
    turns = next
    if let request {
      for other in requests.indices
      where requests[other].group == request.group && requests[other].pings == request.pings {
        requests[other].asked.formUnion(subjects.map(\.vip))
        if subjects.count < count || requests[other].asked.count >= Self.mostFrames {
          requests[other].hasAskedAll = true
        }
      }
    }
    ask(round, at: now, driver) { [self, subjects] answers in
      for subject in subjects {
        judge.note(subject, isAnswered: answers.resolved[subject.vip.address] != nil, at: answers.sentAt)
        findControl(for: subject, driver)
      }
      if round.pings { messenger?.publish(pingNotes(on: subjects, answers), for: driver) }
    }
  }

  private func compare(_ doubt: ReachJudge.Doubt, at now: Instant, _ driver: NodeDriver) {
    let vip: VirtualAddress = doubt.subject.vip
    let questions: [ReachRound.Question]? = pinger.upPort(named: vip.interface).map {
      ReachRound.comparison(of: vip, with: doubt.control, on: $0)
    }
    let round = ReachRound(questions: questions ?? [])
    guard hasRoom(for: round, at: now, driver) else { return }
    ask(round, at: now, driver) { [self] answers in
      let isControlAnswered: Bool = doubt.control.flatMap { answers.resolved[$0] } != nil
      judge.compare(
        doubt.subject,
        isAnswered: answers.resolved[vip.address] != nil,
        isControlAnswered: isControlAnswered
      )
      findControl(for: doubt.subject, driver)
    }
  }

  /// Finds out the master's own address beside a VIP that is in doubt.
  private func findControl(for subject: ReachSubject, _ driver: NodeDriver) {
    guard judge.doubts[subject.group]?.subject == subject, let master = ServingMaster(of: subject.group, driver) else {
      return
    }
    if let node = master.node, messenger?.ask(node, Self.note(.addressQuery, subject), for: driver) == true { return }
    guard let control = master.knownAddress(beside: subject.vip) else { return }
    judge.note(control: control, for: subject.vip.address, of: subject.group)
  }

  /// Returns whether the round may be sent now, and sets the timer if not.
  private func hasRoom(for round: ReachRound, at now: Instant, _ driver: NodeDriver) -> Bool {
    sent.removeAll { now - $0 >= Self.window }
    let frames: Int = round.questions.count { $0.target.family == .v4 }
    // Room for two frames suffices. The checks of several links never leave more, and the switch's limit has the rest.
    let fitsHost: Bool = frames == 0 || kernel.arp.hasRoom(for: .question, frames: min(frames, 2), at: now)
    if fitsHost, sent.count + round.questions.count <= Self.mostFrames { return true }
    wake(in: Self.retry, driver)
    return false
  }

  private func ask(
    _ round: ReachRound,
    at now: Instant,
    _ driver: NodeDriver,
    then take: @escaping (ReachRound.Answers) -> Void
  ) {
    dueAt = now + Self.period
    guard !round.questions.isEmpty else { return wake(in: .zero, driver) }
    let finish: (ReachRound.Answers?) -> Void = { [self] answers in
      isAsking = false
      // A host that lacks a thread or a socket has no result, and tries again later.
      guard let answers else { return wake(in: Self.window, driver) }
      sent += Array(repeating: answers.sentAt, count: round.questions.count)
      take(answers)
      proceed(driver)
    }
    let bound = NIOLoopBound(finish, eventLoop: driver.eventLoop)
    isAsking = SideThread.start { [kernel] in
      round.run(
        send: { frame, interface in _ = kernel.transmit(frame, on: interface) },
        completion: { answers in bound.eventLoop.execute { bound.value(answers) } }
      )
    }
    if !isAsking { finish(nil) }
  }

  // MARK: Notes

  private func publish(at now: Instant, _ driver: NodeDriver) {
    let notes: [ReachNote] = findings(at: now)
    let former: Set<WireID> = exchange(&published, with: Set(notes.map(\.group)))
    messenger?.publish(notes + former.subtracting(published).map { ReachNote(.cleared, group: $0) }, for: driver)
  }

  private func pingNotes(on subjects: [ReachSubject], _ answers: ReachRound.Answers) -> [ReachNote] {
    let groups: [WireID] = subjects.map(\.group).uniqued().filter { judge.doubts[$0] == nil }
    return groups.map { (group: WireID) -> ReachNote in
      let silent: ReachSubject? = subjects.first { $0.group == group && !answers.echoed.contains($0.vip.address) }
      return silent.map { Self.note(.unpinged, $0) } ?? ReachNote(.cleared, group: group)
    }
  }

  private static func note(_ kind: ReachNote.Kind, _ subject: ReachSubject, number: UInt32 = 0) -> ReachNote {
    ReachNote(kind, group: subject.group, master: subject.master, number: number, addresses: [subject.vip.address])
  }
}
