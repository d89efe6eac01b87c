// Keeps conntrack in step with the VIPs. Reading its table can take seconds, so that has a thread of its own, where it
// delays neither a move nor the tickles. Docs/Design/Connections.md, "Gateways" and "Containers".

import Base
import Election
import Journal
import LinuxNetwork
import NIOCore
import NIOPosix
import Settings
import Synchronization
import System

/// Corrects the conntrack entries that a move has outdated. Any thread may use it.
final class ConntrackUpkeep: HostService, Sendable {
  private struct State {
    var settings: ClusterSettings?
    var agenda = ConntrackAgenda()
    var isScheduled: Bool = false
    /// Whether the filter for invalid segments has been requested since the last pass was scheduled.
    var isShieldDue: Bool = false
    var hasWarned: Bool = false
  }

  /// A filter that drops segments which conntrack finds invalid. They would bypass NAT and provoke a reset.
  private struct Shield {
    var filter: ResetFilter?
    /// How often the filter was enabled, so that a pass that began before a hiccup does not disable that hiccup's
    /// filter.
    var raisings: UInt64 = 0
    var isUp: Bool = false
  }

  private let state = Mutex<State>(State())
  private let shield = Mutex<Shield>(Shield())
  /// The corrections that can run, because the kernel has made the address changes that require them.
  private let ready = BatchQueue<(chores: ConntrackChores, raisings: UInt64)>()
  private let thread: NIOThreadPool = .started()
  private let kernel: Kernel
  private let journal: JournalService

  /// How long the correction of conntrack entries is delayed, so that moving the VIPs gets the CPU first.
  private static let delay: TimeAmount = .milliseconds(5)
  /// The timeout after which the kernel stops dropping invalid segments by itself.
  private static let longestShield: Duration = .seconds(10)
  private static let shutdownTimeout: TimeAmount = .seconds(3)

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  func start(on host: OpenedHost, for driver: NodeDriver) { configure(driver.settings) }

  func configure(_ settings: ClusterSettings) { state.withLock { $0.settings = settings } }

  /// Schedules the conntrack corrections for an effect. Call it after the effect was submitted to the kernel thread.
  func follow(_ effect: Effect, on loop: any EventLoop) {
    let (schedules, shields): (Bool, Bool) = state.withLock { (state: inout State) in
      state.agenda.follow(effect)
      guard !state.agenda.chores.isEmpty else { return (false, false) }
      var shields: Bool = false
      if case .keepSockets(_, true) = effect { shields = !exchange(&state.isShieldDue, with: true) }
      return (!exchange(&state.isScheduled, with: true), shields)
    }
    // The filter is enabled on the kernel thread, so that it is in place before the VIPs are added again.
    if shields { kernel.perform { [self] in raiseShield() } }
    if schedules { loop.scheduleTask(in: Self.delay) { [self] in schedulePass() } }
  }

  /// Waits for the pending conntrack corrections. Call it after the node has left.
  func finish(on loop: any EventLoop) {
    let done: EventLoopPromise<Void> = loop.makePromise()
    let timer: Scheduled<Void> = loop.scheduleTask(in: Self.shutdownTimeout) { done.succeed() }
    schedulePass()
    kernel.perform { [thread] in thread.submit { _ in done.succeed() } }
    try? done.futureResult.wait()
    timer.cancel()
  }

  private func schedulePass() {
    let chores: ConntrackChores = state.withLock { (state: inout State) in
      (state.isScheduled, state.isShieldDue) = (false, false)
      return state.agenda.takeChores()
    }
    kernel.perform { [self] in
      let raisings: UInt64 = shield.withLock { $0.raisings }
      if ready.add((chores, raisings)) { thread.submit { [self] _ in pass() } }
    }
  }

  private func raiseShield() {
    // An IPVS director gets no filter: it sees one direction of some connections, so all their segments are invalid.
    guard Conntrack.isInUse, let settings = state.withLock({ $0.settings }),
      settings.ownGroups.allSatisfy(\.services.isEmpty)
    else { return }
    do throws(SystemError) {
      try shield.withLock { (shield: inout Shield) throws(SystemError) in
        if shield.filter == nil { shield.filter = try ResetFilter(cluster: settings.cluster, .shielding) }
        (shield.raisings, shield.isUp) = (shield.raisings + 1, true)
        try shield.filter?.hold(ResetFilter.everyAddress, for: Self.longestShield)
      }
    } catch {
      warn("\(error): connections through this host may be reset after a hiccup")
    }
  }

  // MARK: On its own thread

  private func pass() {
    var chores = ConntrackChores()
    var raisings: UInt64 = 0
    for part in ready.takeAll() {
      chores.add(part.chores)
      raisings = part.raisings
    }
    defer { lowerShield(after: raisings) }
    guard !chores.isEmpty, Conntrack.isInUse, let settings = state.withLock({ $0.settings }) else { return }
    do throws(SystemError) {
      try chores.carryOut(settings)
    } catch {
      warn("\(error): forwarded and NATed traffic may hang after a move; run `modprobe nf_conntrack_netlink`")
    }
  }

  private func lowerShield(after raisings: UInt64) {
    shield.withLock { (shield: inout Shield) in
      guard shield.isUp, shield.raisings == raisings else { return }
      shield.isUp = false
      // An error can be ignored, because the filter's entries expire by themselves.
      try? shield.filter?.release(ResetFilter.everyAddress)
    }
  }

  private func warn(_ message: String) {
    if !state.withLock({ exchange(&$0.hasWarned, with: true) }) { journal.warn(message) }
  }
}
