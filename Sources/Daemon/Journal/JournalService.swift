// Where everything that happened is noted: it is kept for the questions that come afterwards, logged, and handed to
// those who follow it.

import Base
import Control
import Election
import Health
import NIOCore
import Settings

/// Keeps the journal. Any thread may note something; all else is for the control loop.
package final class JournalService: Sendable {
  package typealias Follower = @Sendable (EventRecord) -> Void

  private struct State {
    var journal = RecentEvents()
    var tally = Tally()
    var clock = WallClock()
    var hasLeft = false
    var probeChanges: [ProbeName: Timestamp] = [:]
    var followers: [Follower] = []
    var hasTimer = false
  }

  /// How long what is said again and again is counted before it is summed up.
  static let window: TimeAmount = .seconds(10)

  /// How often the agent marks on disk that it is alive. With what a disk may take, the mark is never older than 10 s.
  package static let signOfLife: TimeAmount = .seconds(8)

  package let writer: DiskWriter
  let archive: Archive
  private let eventLoop: any EventLoop
  private let state: NIOLoopBoundBox<State>

  package init(_ writer: DiskWriter, _ archive: Archive, on eventLoop: any EventLoop) {
    (self.writer, self.archive) = (writer, archive)
    self.eventLoop = eventLoop
    state = .makeBoxSendingValue(State(), eventLoop: eventLoop)
  }

  /// Begins with how the agent before this one ended, and gives signs of life so often from then on.
  package func begin(signOfLife: TimeAmount) {
    archive.findFormerRun { [self] in note(.started(version: "\(Version.current)", after: $0)) }
    eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: signOfLife) { [self] _ in
      noteClock()
      if !state.value.hasLeft { archive.markAlive() }
    }
  }

  /// Queues the mark that the agent left in order, and then calls `completion`.
  package func close(_ completion: @escaping @Sendable () -> Void) {
    eventLoop.execute { [self] in
      state.value.hasLeft = true
      archive.markAlive(hasLeft: true)
      completion()
    }
  }

  package func note(_ event: Event) { note([event]) }

  /// Notes what happened to the node in one moment.
  package func note(_ events: [Event]) {
    let time = Timestamp.now
    eventLoop.execute { [self] in
      noteClock()
      for case .group(let group, .probeChanged(let probe, of: nil, _, _)) in events {
        state.value.probeChanges[ProbeName(group: group, probe: probe)] = time
      }
      state.value.tally.note(events)
      for record in state.value.journal.note(events, at: time) { publish(record) }
    }
  }

  package func note(_ event: HostEvent) { note(event, whenWritten: nil) }

  /// - Parameter completion: Gets the record, on some thread, after the attempt to write it to disk.
  package func note(_ event: HostEvent, whenWritten completion: (@Sendable (EventRecord?) -> Void)?) {
    let time = Timestamp.now
    eventLoop.execute { [self] in
      noteClock()
      state.value.tally.note(event)
      let record: EventRecord? = state.value.journal.note(event, at: time)
      publish(record)
      if let completion { archive.flush { completion(record) } }
    }
  }

  /// Notes that the wall clock was set, before anything that has the new time. It runs on the control loop.
  package func noteClock() {
    let now = Timestamp.now
    guard let step = state.value.clock.step(now) else { return }
    state.value.probeChanges = state.value.probeChanges.mapValues { $0 + step }
    publish(state.value.journal.note(.clockSet(by: step), at: now))
  }

  private func publish(_ record: EventRecord?) {
    if let record {
      writer.log(record)
      archive.keep(record)
      for follower in state.value.followers { follower(record) }
    }
    guard !state.value.hasTimer, state.value.journal.hasWindow else { return }
    state.value.hasTimer = true
    eventLoop.scheduleTask(in: Self.window) { [self] in sumUp() }
  }

  /// Says how often the last window repeated itself.
  private func sumUp() {
    state.value.hasTimer = false
    let records = state.value.journal.endWindow()
    for record in records { publish(record) }
    if records.isEmpty { publish(nil) }
  }

  /// Hands every later record to a follower, on the control loop.
  package func follow(_ follower: @escaping Follower) {
    eventLoop.execute { [self] in state.value.followers.append(follower) }
  }

  /// Learns which groups are counted for.
  package func configure(_ settings: ClusterSettings) {
    let groups = Set(settings.groups.map(\.name))
    let anycastGroups = Set<String>(settings.groups.filter(\.delivery.isAnycast).map(\.name))
    eventLoop.execute { [state] in
      state.value.tally.keep(groups)
      state.value.journal.anycastGroups = anycastGroups
    }
  }

  /// Logs a warning that is no event.
  package func warn(_ message: String) { writer.log(.warning, message) }

  /// Logs something worth knowing that is no event.
  package func inform(_ message: String) { writer.log(.notice, message) }

  // MARK: On the control loop

  /// The last records of this agent after the one with a given number.
  package func last(_ limit: Int, after sequence: UInt64?) -> [EventRecord] {
    state.value.journal.last(limit, after: sequence)
  }

  /// Finds the last records after the one with a given number that a filter admits, and hands them over on the control
  /// loop. Those of earlier agents are looked for where the filter names a time.
  package func find(
    _ limit: Int,
    after sequence: UInt64? = nil,
    matching filter: EventFilter = EventFilter(),
    _ completion: @escaping @Sendable ([EventRecord]) -> Void
  ) {
    noteClock()
    let present = last(.max, after: sequence)
    guard filter.reachesBack, sequence == nil else {
      return completion(Array(ClockCorrection.corrected(present).filter(filter.admits).suffix(limit)))
    }
    archive.read(limit, matching: filter, before: present) { [self] past in
      eventLoop.execute { [self] in
        // The disk may have taken its time.
        let news = last(.max, after: present.last?.sequence).filter(filter.admits)
        completion(Array((past + news).suffix(limit)))
      }
    }
  }

  package var health: JournalReport { archive.health }

  /// Runs a request that needs the journal's disk, and answers it with a failure as soon as that disk hangs.
  ///
  /// - Parameter work: Gets the function with which it answers, on any thread.
  package func unlessDiskHangs(
    _ reply: @escaping @Sendable (Response) -> Void,
    _ work: (@escaping @Sendable (Response) -> Void) -> Void
  ) {
    if let stall = archive.stall { return reply(.failure(Failure(.internal, stall))) }
    let answer: EventLoopPromise<Response> = eventLoop.makePromise()
    let pause: TimeAmount = .milliseconds(250)
    let watch: RepeatedTask = eventLoop.scheduleRepeatedTask(initialDelay: pause, delay: pause) { [archive] _ in
      if let stall = archive.stall { answer.succeed(.failure(Failure(.internal, stall))) }
    }
    answer.futureResult.whenSuccess { (response: Response) in
      watch.cancel()
      reply(response)
    }
    work { answer.succeed($0) }
  }

  /// What led to a group's present state.
  package func history(of group: String, limit: Int) -> [EventRecord] {
    state.value.journal.history(of: group, limit: limit)
  }

  /// What has happened how often.
  package var tally: Tally { state.value.tally }

  /// When the verdict of each probe here last changed.
  package var probeChanges: [ProbeName: Timestamp] { state.value.probeChanges }
}
