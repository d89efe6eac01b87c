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
  /// Says what is to be there; twice a second while there is anything, changed or not.
  func balance(_ groups: [GroupServices])
  /// Has the kernel tell other hosts of connections, and hear of theirs; nil for no longer.
  func synchronize(_ sync: ServiceSync?)
  /// Reads what was counted; the completion may be called on any thread.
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
    /// What an earlier incarnation was told, until its services are configured.
    var remembered: [DrainedServer]
    /// The callback of `watchVerdicts`, and the groups last reported to it.
    var whenProbed: (@Sendable (Set<WireID>) -> Void)?
    var probed: Set<WireID> = []
  }

  private let eventLoop: any EventLoop
  private let state: NIOLoopBoundBox<State>
  private let note: @Sendable (ServiceEvent) -> Void
  private let keep: @Sendable ([DrainedServer]) -> Void

  /// How often the kernel's services are reconciled. `ReviewPace` leaves some turns out if the table is large.
  private static let interval: TimeAmount = .milliseconds(500)

  /// - Parameters:
  ///   - drains: The drains saved by an earlier incarnation.
  ///   - keep: Keeps the drains for the next one.
  ///   - note: Takes what happened.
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

  /// Learns the services, and keeps of what it knows all that still holds.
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

  /// Takes what probes have found; those of groups are none of its business. Does not block.
  func take(_ results: [ProbeRunner.Finished]) {
    guard results.contains(where: { $0.key.server != nil }) else { return }
    eventLoop.execute { [self] in
      let events = state.value.services.record(results, at: BootClock.now)
      if !events.isEmpty { settle(events) }
    }
  }

  // MARK: On the control loop

  /// Tells everybody what is new.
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

  /// Only a host with services has anything to do here.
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

  /// Reads the kernel's counters; hands them over on the control loop, or why there are none.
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

  /// Gives a server no new connections, or again.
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
      // A drain that only ends at another time is no event.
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
