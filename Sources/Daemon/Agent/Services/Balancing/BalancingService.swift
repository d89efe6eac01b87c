// Turns probe results and operator requests into the desired IPVS table. The kernel thread installs it while the host
// holds the group's VIPs. No heartbeat waits for this.

import Balancing
import Base
import Control
import ControlServer
import Election
import Journal
import LinuxNetwork
import NIOCore
import Probes
import Settings
import System

/// The kernel's side of virtual services.
protocol ServiceTable: Sendable {
  /// Sets the desired IPVS table. Called twice a second while there are services, even if nothing has changed.
  func balance(_ groups: [GroupServices])
  /// Configures IPVS connection synchronization with other hosts; nil stops it.
  func synchronize(_ sync: ServiceSync?)
  /// Reads the IPVS counters. The completion may be called on any thread.
  func serviceCounters(_ completion: @escaping @Sendable (Result<[ServiceCounters], SystemError>) -> Void)
}

extension Kernel: ServiceTable {}

/// The virtual services of this host. Any thread may call it; the work is done on the control loop.
final class BalancingService: BalancerAccess {
  private struct State {
    var services = BalancedGroups()
    var kernel: (any ServiceTable)?
    var sync: ServiceSync?
    var timer: RepeatedTask?
    /// The server drains saved by the previous agent, kept until their services are configured.
    var remembered: [DrainedServer]
    /// The callback of `watchVerdicts`, and the groups last reported to it.
    var whenProbed: (@Sendable (Set<WireID>) -> Void)?
    var probed: Set<WireID> = []
  }

  private let eventLoop: any EventLoop
  private let state: NIOLoopBoundBox<State>
  private let note: @Sendable (ServiceEvent) -> Void
  private let keep: @Sendable ([DrainedServer]) -> Void

  /// How often the kernel's IPVS table is reconciled. `ReviewPace` skips some rounds if the table is large.
  private static let interval: TimeAmount = .milliseconds(500)

  /// - Parameters:
  ///   - drainedServers: The drains saved by an earlier incarnation.
  ///   - keep: Saves the drains for the next incarnation.
  ///   - note: Receives the events of the services.
  init(
    _ drainedServers: [DrainedServer],
    on eventLoop: any EventLoop,
    keep: @escaping @Sendable ([DrainedServer]) -> Void,
    note: @escaping @Sendable (ServiceEvent) -> Void
  ) {
    (self.eventLoop, self.keep, self.note) = (eventLoop, keep, note)
    state = .makeBoxSendingValue(State(remembered: drainedServers), eventLoop: eventLoop)
  }

  func connect(_ kernel: any ServiceTable) {
    eventLoop.execute { [self] in
      state.value.kernel = kernel
      if let sync = state.value.sync { kernel.synchronize(sync) }
      settle([])
    }
  }

  /// Reports the anycast groups whose servers all have a verdict, whenever they change.
  func watchVerdicts(_ report: @escaping @Sendable (Set<WireID>) -> Void) {
    eventLoop.execute { [self] in
      state.value.whenProbed = report
      settle([])
    }
  }

  /// Applies a configuration, keeping the state of the services and servers that remain.
  func configure(_ settings: ClusterSettings) {
    eventLoop.execute { [self] in
      let now = BootClock.now
      var events = state.value.services.configure(settings, at: now)
      for drain in state.value.remembered {
        events += state.value.services.change(drain.name) { drain.restore(in: &$0, at: now) }
      }
      state.value.remembered = []
      if settings.serviceSync != state.value.sync { state.value.kernel?.synchronize(settings.serviceSync) }
      state.value.sync = settings.serviceSync
      settle(events)
      runTimer()
    }
  }

  /// Records the probe results of real servers, and ignores those of groups. Does not block.
  func take(_ results: [ProbeRunner.Finished]) {
    guard results.contains(where: { $0.key.server != nil }) else { return }
    eventLoop.execute { [self] in
      let events = state.value.services.record(results, at: BootClock.now)
      if !events.isEmpty { settle(events) }
    }
  }

  // MARK: On the control loop

  /// Logs the events, saves changed drains, sends the table to the kernel, and reports newly probed anycast groups.
  private func settle(_ events: [ServiceEvent]) {
    events.forEach(note)
    if events.contains(where: \.change.changesDrain) {
      keep(state.value.services.drainedServers(at: BootClock.now))
    }
    guard let kernel = state.value.kernel, !state.value.services.isEmpty || state.value.timer != nil else { return }
    kernel.balance(state.value.services.table(at: BootClock.now))
    // The kernel's thread works in order, so it has this table before the addresses of a group that waited for it.
    let probed: Set<WireID> = state.value.services.probed
    guard probed != state.value.probed, let report = state.value.whenProbed else { return }
    state.value.probed = probed
    report(probed)
  }

  /// Starts the periodic timer if this host has virtual services, and stops it otherwise.
  private func runTimer() {
    if state.value.services.isEmpty {
      state.value.timer?.cancel()
      state.value.timer = nil
    } else if state.value.timer == nil {
      state.value.timer = eventLoop.scheduleRepeatedTask(initialDelay: Self.interval, delay: Self.interval) {
        [self] _ in
        settle(state.value.services.advance(to: BootClock.now))
        if state.value.services.isDraining { count { _ in } }
      }
    }
  }

  /// Reads the IPVS counters, and passes them or the error to the completion on the control loop.
  private func count(_ completion: @escaping @Sendable (Result<[ServiceCounters], SystemError>) -> Void) {
    guard let kernel = state.value.kernel, !state.value.services.isEmpty else { return completion(.success([])) }
    let asked = BootClock.now
    kernel.serviceCounters { [self] result in
      eventLoop.execute { [self] in
        if let counters = try? result.get() {
          let events = state.value.services.count(counters, asked: asked, at: BootClock.now)
          if !events.isEmpty { settle(events) }
        }
        completion(result)
      }
    }
  }

  /// Reports on the services of all groups, or of one.
  func report(
    _ status: StatusReport,
    refusals: [RoutingEntry: Errno],
    _ completion: @escaping @Sendable (ServicesReport) -> Void
  ) {
    count { [self] result in
      completion(ServicesReport(status, state.value.services, result, refusals, at: BootClock.now))
    }
  }

  /// Drains a real server, so that it gets no new connections, or resumes it.
  func drainServer(
    _ request: ServerDrainRequest,
    _ status: StatusReport,
    refusals: [RoutingEntry: Errno],
    _ reply: @escaping @Sendable (Response) -> Void
  ) {
    do throws(Failure) {
      let (name, server) = try state.value.services.find(request)
      let now = BootClock.now
      let events = state.value.services.change(name) { service in
        request.isOn
          ? service.drainServer(server, for: request.seconds.map { .seconds($0) }, at: now)
          : service.resume(of: server, at: now)
      }
      settle(events)
      // Changing only a drain's end time causes no event, so the drain has to be saved here.
      if events.isEmpty { keep(state.value.services.drainedServers(at: now)) }
      report(status, refusals: refusals) { report in
        guard let answer = ServerDrainReport(report, name, server) else {
          return reply(.failure(Failure(.refused, "\(name) was just removed from the configuration")))
        }
        reply(.drain(answer))
      }
    } catch {
      reply(.failure(error))
    }
  }
}
