// The agent's connection to its guardian. It sends the cleanup plan for the agent's death and a beat at every interval,
// and replaces a guardian that dies or stops reading. The heartbeat loop only sends one packet without blocking; all
// slow work happens on a separate thread.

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
    /// Tracks whether the guardian keeps reading its messages.
    var backlog = SendBacklog()
    /// The number of addresses in the guardian's cleanup plan.
    var addresses = 0
    var isResting = false
    /// The last encoded beat, which is resent to a new guardian. The buffer is reused for the next beat.
    var beat: [UInt8] = []
  }

  /// The executable, to start other processes with.
  let program: Program
  /// Whether a supervisor restarts the guardian, together with this agent.
  private let isSupervised: Bool
  private let state: Mutex<State>
  /// The guardian's cleanup plan. It stays locked while it is sent, so that the messages of two plans never interleave.
  private let plan = Mutex<CleanupPlan?>(nil)
  /// The guardian's report on the previous agent, if that agent crashed.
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

  /// Returns the crash report among the messages that the guardian queued before starting this process. Unknown
  /// messages, as from a newer guardian, are skipped.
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
  ///   - report: Called on the link's thread when the guardian is replaced or missing.
  package func begin(under manager: ServiceManager? = nil, report: @escaping @Sendable (GuardianNews) -> Void) {
    SideThread.insist { [self] in watch(manager, report) }
  }

  // MARK: Reports

  /// Tells the guardian, without blocking, that the agent is alive. Called on the heartbeat loop at every interval and
  /// when the death notices change. A guardian that has not read for a second, plus a millisecond for each address that
  /// it may be removing, is killed, to be replaced.
  ///
  /// - Parameters:
  ///   - holds: Whether any address is held.
  ///   - due: The end of the lease: if there is no further beat by then, the agent counts as hung.
  ///   - obituaries: The death notices that the guardian sends if the agent dies.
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

  /// Sends the cleanup plan for the agent's death to this guardian and all later ones. May wait up to two seconds for
  /// the guardian to read.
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

  /// Tells the guardian that the agent is stopping cleanly and holds no VIPs, so that its exit is not treated as a
  /// crash. No beats are sent afterwards.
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
      waitForEvent(on: channel.descriptor)
      // Messages from the guardian are ignored here; only its exit matters.
      if channel.receive(into: buffer) == .closed { replace(&backoff, manager, report) }
    }
  }

  /// Starts a new guardian after the old one has died, and resends the cleanup plan and the last beat. Stops the agent
  /// instead if a supervisor restarts both.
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
      backoff.pause(afterLife: incarnation)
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

  /// Returns why the agent must exit after its guardian's death, or nil if it should start a new guardian.
  private func reasonToExit(under manager: ServiceManager?) -> String? {
    if isSupervised { return "the agent hands over and exits, so that its supervisor restarts both" }
    // An agent that went on would take its groups back, only to be killed without a death notice.
    guard manager?.mayHaveAborted == true else { return nil }
    return "systemd's watchdog was not fed in time, so the agent hands over and exits, and systemd restarts both"
  }
}
