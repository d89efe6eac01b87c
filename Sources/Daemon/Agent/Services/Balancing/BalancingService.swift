// Turns probe results and operator requests into the desired IPVS table. The kernel thread installs it while the host
// holds the group's VIPs. No heartbeat waits for this.

import Balancing
import Base
import Control
import ControlServer
import Election
import Heartbeats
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

/// The other nodes' side of server drains.
protocol DrainPeers: Sendable {
  /// Sets the drains that the other nodes are to have.
  func share(_ orders: [DrainOrder])
  /// Waits briefly until the other nodes have a server's latest drain, and names those that have not confirmed it. The
  /// completion may be called on any thread.
  func confirm(_ server: UInt64, _ completion: @escaping @Sendable ([String]) -> Void)
}

/// The virtual services of this host. Any thread may call it; the work is done on the control loop.
final class BalancingService: BalancerAccess {
  private struct State {
    var services = BalancedGroups()
    var kernel: (any ServiceTable)?
    var peers: (any DrainPeers)?
    var sync: ServiceSync?
    var timer: RepeatedTask?
    /// The server drains saved by the previous agent, kept until their services are configured.
    var remembered: [DrainedServer]
    /// The callback of `watchVerdicts`, and the groups last reported to it.
    var whenProbed: (@Sendable (Set<WireID>) -> Void)?
    var probed: Set<WireID> = []
    var whenLost: (@Sendable ([LostServers]) -> Void)?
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

  func connect(peers: any DrainPeers) {
    eventLoop.execute { [self] in
      state.value.peers = peers
      peers.share(state.value.services.drainOrders)
    }
  }

  /// Reports the anycast groups whose servers all have a verdict, whenever they change.
  func watchVerdicts(_ report: @escaping @Sendable (Set<WireID>) -> Void) {
    eventLoop.execute { [self] in
      state.value.whenProbed = report
      settle([])
    }
  }

  /// Reports the lost servers each time that the kernel has been sent its table, since the groups move meanwhile.
  func watchLosses(_ report: @escaping @Sendable ([LostServers]) -> Void) {
    eventLoop.execute { [self] in state.value.whenLost = report }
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
      publishDrains()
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

  /// Applies the drains that another node has sent. Does not block.
  func adopt(_ notes: [ServerDrainNote]) {
    let heard: Instant = BootClock.now
    eventLoop.execute { [self] in
      let events: [[ServiceEvent]] = notes.compactMap { state.value.services.adopt($0, at: heard) }
      guard !events.isEmpty else { return }
      settle(events.flatMap { $0 })
      publishDrains()
    }
  }

  // MARK: On the control loop

  /// Saves the drains, and passes them to the other nodes.
  private func publishDrains() {
    let (orders, now): ([DrainOrder], Instant) = (state.value.services.drainOrders, BootClock.now)
    keep(orders.map { DrainedServer($0, at: now) })
    state.value.peers?.share(orders)
  }

  /// Logs the events, sends the table to the kernel, and reports newly probed anycast groups.
  private func settle(_ events: [ServiceEvent]) {
    events.forEach(note)
    guard let kernel = state.value.kernel, !state.value.services.isEmpty || state.value.timer != nil else { return }
    kernel.balance(state.value.services.table(at: BootClock.now))
    state.value.whenLost?(state.value.services.lostServers)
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
        let ended: [ServiceEvent] = state.value.services.advance(to: BootClock.now)
        settle(ended)
        if !ended.isEmpty { publishDrains() }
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

  /// Drains a real server on all nodes, so that it gets no new connections, or resumes it.
  func drainServer(
    _ request: ServerDrainRequest,
    _ status: StatusReport,
    refusals: [RoutingEntry: Errno],
    _ reply: @escaping @Sendable (Response) -> Void
  ) {
    do throws(Failure) {
      let (name, found): (ServiceName, BalancedServer) = try state.value.services.find(request)
      let server: Endpoint = found.server.endpoint
      let left: Duration? = request.isOn ? request.seconds.map { Duration.seconds($0) } : Duration.zero
      let revision: UInt64 = DrainOrder.revision(after: found.drainRevision)
      let events: [ServiceEvent] = state.value.services.change(name) {
        $0.order(server, drainedFor: left, revision: revision, at: BootClock.now)
      }
      settle(events)
      publishDrains()
      report(status, refusals: refusals) { [self] report in
        guard let answer = ServerDrainReport(report, name, server) else {
          return reply(.failure(Failure(.refused, "\(name) was just removed from the configuration")))
        }
        guard let peers = state.value.peers else { return reply(.drain(answer)) }
        // The reply waits for the other nodes, so that the drain outlives this host from then on.
        peers.confirm(DrainOrder.key(of: found.server, in: name)) { [eventLoop] nodes in
          eventLoop.execute {
            var confirmed: ServerDrainReport = answer
            confirmed.unconfirmed = nodes.isEmpty ? nil : nodes
            reply(.drain(confirmed))
          }
        }
      }
    } catch {
      reply(.failure(error))
    }
  }
}
