// The agent's connection to its guardian: what is to be done should the agent die, a beat at every interval, and a
// new guardian when the present one dies or stops reading. The heartbeat loop only ever sends one packet without
// waiting; everything that takes time happens on a thread of its own.

import Base
import Glibc
import Guardian
import Supervision
import Synchronization
import System

/// The connection to the current guardian. Any thread may use it.
package final class GuardianLink: Sendable {
  private struct State {
    var channel: Channel?
    var guardian: PeerProcess
    var began: Instant
    var replacements = 0
    /// Whether the guardian reads.
    var backlog = SendBacklog()
    /// How many addresses it has to take away.
    var addresses = 0
    var isResting = false
    /// The last beat, for a new guardian, and the room for the next one.
    var beat: [UInt8] = []
  }

  /// The executable, to start other processes with.
  let program: Program
  /// Whether a supervisor restarts the guardian, together with this agent.
  private let isSupervised: Bool
  private let state: Mutex<State>
  /// Locked while it is being sent, so that the parts of two never mix.
  private let plan = Mutex<CleanupPlan?>(nil)
  /// What the guardian reported of the incarnation before this one, if that died.
  package let crashReport: CrashReport?

  /// - Parameters:
  ///   - channel: The channel to the guardian that started this process.
  ///   - program: The executable, to start other guardians with.
  ///   - isSupervised: Whether to stop this agent when the guardian dies, in place of starting another one.
  package init(channel: Channel, program: Program, isSupervised: Bool = false) {
    self.program = program
    self.isSupervised = isSupervised
    state = Mutex(State(channel: channel, guardian: .parent(over: channel), began: BootClock.now))
    crashReport = Self.crashReport(from: channel)
  }

  /// Looks for the crash report in all that the guardian said before it started this process. One of a later release
  /// may say more than this one knows.
  private static func crashReport(from channel: Channel) -> CrashReport? {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Message.maximumSize, alignment: 8)
    defer { buffer.deallocate() }
    while case .message(let count) = channel.receive(into: buffer) {
      let message = try? Message(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
      if case .crashReport(let report) = message { return report }
    }
    return nil
  }

  package var pid: pid_t { state.withLock { $0.guardian.pid } }
  /// Whether there is a guardian at this moment.
  package var isAlive: Bool { state.withLock { $0.channel != nil } }
  /// How often a guardian was replaced in this incarnation of the agent.
  package var replacements: Int { state.withLock { $0.replacements } }

  /// Begins to watch the guardian.
  ///
  /// - Parameters:
  ///   - manager: The service manager, whose watchdog may be what kills a guardian.
  ///   - report: Gets news of guardians, on the link's thread.
  package func begin(under manager: ServiceManager? = nil, report: @escaping @Sendable (GuardianNews) -> Void) {
    SideThread.start { [self] in watch(manager, report) }
  }

  // MARK: Reports

  /// Says that the agent lives; on the heartbeat loop, at every interval and when the obituaries change. One packet is
  /// sent without waiting. A guardian that has not read for a second is killed, to be replaced.
  ///
  /// - Parameters:
  ///   - holds: Whether any address is held.
  ///   - due: The end of the lease: if there is no further beat by then, the agent counts as hung.
  ///   - obituaries: What is to be sent should the agent die.
  package func beat(holds: Bool, due: Instant, obituaries: [Obituary]) {
    state.withLock { state in
      guard !state.isResting else { return }
      state.beat.removeAll(keepingCapacity: true)
      Message.encodeBeat(holds, due, obituaries, into: &state.beat)
      guard let channel = state.channel else { return }
      if state.backlog.isLost(isAllRead: channel.isAllRead, addresses: state.addresses, at: BootClock.now) {
        state.guardian.signal(SIGKILL)
      }
      _ = channel.send(state.beat)
    }
  }

  /// Says what is to be done should the agent die, to this guardian and all later ones. May wait for the guardian to
  /// read, at most two seconds.
  package func setPlan(_ new: CleanupPlan) {
    state.withLock { $0.addresses = new.addresses.count }
    plan.withLock { plan in
      plan = new
      send(new)
    }
  }

  private func send(_ plan: CleanupPlan) {
    guard let channel = state.withLock({ $0.channel }) else { return }
    for message in Message.all(of: plan) {
      var bytes: [UInt8] = []
      message.encode(into: &bytes)
      var attempts = 20
      while channel.send(bytes) == .full, attempts > 0 {
        channel.waitForRoom(milliseconds: 100)
        attempts -= 1
      }
    }
  }

  /// Says that the agent leaves in order and holds nothing any more: its end is no death then, and nothing is said
  /// after this.
  package func rest() {
    var bytes: [UInt8] = []
    Message.resting.encode(into: &bytes)
    state.withLock { state in
      state.isResting = true
      _ = state.channel?.send(bytes)
    }
  }

  // MARK: Watching

  private func watch(_ manager: ServiceManager?, _ report: @Sendable (GuardianNews) -> Void) {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Message.maximumSize, alignment: 8)
    defer { buffer.deallocate() }
    var backoff = Backoff()
    while true {
      guard let channel = state.withLock({ $0.channel }) else { return }
      var poll = pollfd(fd: channel.descriptor, events: Int16(POLLIN), revents: 0)
      _ = Glibc.poll(&poll, 1, -1)
      // Messages from the guardian are ignored here; only its exit matters.
      if channel.receive(into: buffer) == .closed { replace(&backoff, manager, report) }
    }
  }

  /// Puts a new guardian in the place of one that died, and lets it know what the old one knew. Or has the agent stop,
  /// where a supervisor does the replacing.
  private func replace(_ backoff: inout Backoff, _ manager: ServiceManager?, _ report: @Sendable (GuardianNews) -> Void)
  {
    let noticed = BootClock.now
    let (old, began, isResting) = state.withLock { state in
      state.channel = nil
      state.backlog = SendBacklog()
      return (state.guardian, state.began, state.isResting)
    }
    guard !isResting else { return }
    let end = old.collect()
    if let cause = reasonToExit(under: manager) {
      report(.missing(old: old.pid, end: end, cause: cause))
      // Take the normal shutdown path.
      kill(getpid(), SIGTERM)
      return
    }
    var incarnation = noticed - began
    while true {
      pause(backoff.delay(afterLife: incarnation))
      incarnation = .zero
      do throws(SystemError) {
        let (own, other) = try Channel.pair()
        let pid = try program.start(as: .guardian, other.descriptor)
        state.withLock { state in
          state.channel = own
          state.guardian = .child(pid)
          state.began = BootClock.now
          state.replacements += 1
        }
        plan.withLock { plan in if let plan { send(plan) } }
        state.withLock { state in if !state.beat.isEmpty { _ = state.channel?.send(state.beat) } }
        report(.replaced(old: old.pid, end: end, new: pid, took: BootClock.now - noticed))
        return
      } catch {
        report(.missing(old: old.pid, end: end, cause: "\(error)"))
      }
    }
  }

  /// Why the agent ends with its guardian; nil if it starts another one.
  private func reasonToExit(under manager: ServiceManager?) -> String? {
    if isSupervised { return "the agent hands over and exits, so that its supervisor restarts both" }
    // An agent that went on would take its groups back, only to be killed without a death notice.
    guard manager?.mayHaveAborted == true else { return nil }
    return "systemd's watchdog was not fed in time, so the agent hands over and exits, and systemd restarts both"
  }

  private func pause(_ span: Duration) {
    usleep(UInt32(clamping: span.nanoseconds / 1_000))
  }
}
