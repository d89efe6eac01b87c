// The node of this host with all that it needs on the heartbeat loop. Whoever is on another thread reaches it through that loop.

import Base
import Control
import ControlServer
import Election
import Guardian
import Journal
import LinuxNetwork
import NIOCore
import Probes
import Recording
import Settings
import System
import Wire

/// The node of this host. Used on the heartbeat loop only.
final class LocalNode: DrivenNode {
  let driver: NodeDriver
  private let host: HostEffects
  private let isRealtime: Bool

  /// - Parameters:
  ///   - node: Has not started yet.
  ///   - memory: Memory that outlives the agent; nil when there is none.
  init(_ node: Node, host: HostEffects, isRealtime: Bool, memory: Int32?, on eventLoop: any EventLoop) {
    driver = NodeDriver(node, on: eventLoop, host: host)
    if let memory, FlightRecorder.bears(node.settings) {
      driver.recorder = FlightRecorder(descriptor: memory, groups: node.settings.groups.count, on: eventLoop)
      FlightLog.warmUp()
    }
    self.host = host
    self.isRealtime = isRealtime
  }

  /// This node, for other threads.
  var bound: NIOLoopBound<LocalNode> { NIOLoopBound(self, eventLoop: driver.eventLoop) }

  /// Begins, with what the kernel says of links and addresses.
  ///
  /// - Parameter manager: Learns from this very loop that the agent lives.
  func start(links: [Link], addresses: [InstalledAddress], manager: ServiceManager) {
    host.transport.listen(driver)
    host.neighbours.take(links)
    host.neighbours.listen(for: driver)
    host.pinger.take(links: links, addresses: addresses)
    host.watchHooks(for: driver)
    host.routers.listen(for: driver)
    host.network.configure(driver.settings)
    host.network.take(links: links, addresses: addresses, for: driver)
    driver.handle(.start)
    if let interval = manager.watchdogInterval {
      let span = TimeAmount.nanoseconds(interval.nanoseconds)
      driver.eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: span) { _ in manager.alive() }
    }
  }

  /// Takes what probes have found.
  func probed(_ results: [ProbeRunner.Finished]) {
    driver.handle(
      results.lazy.map { key, result in
        .probe(group: WireID(name: key.group), name: key.probe, of: key.node, result: result)
      }
    )
  }

  /// Takes what the kernel says has changed.
  func networkChanged(_ events: [NetworkEvent]) {
    host.network.changed(events, for: driver)
    host.neighbours.changed(events, for: driver)
    host.pinger.changed(events, for: driver)
    host.routers.changed(events, for: driver)
  }

  /// Applies a new configuration that was found to be good, and the keys that belong to it.
  fileprivate func reconfigure(_ new: PreparedSettings, keys: KeyRing) {
    var settings = new.settings
    settings.isGated = host.lease.state.isOn
    host.network.prepare(for: settings, driver)
    if let loss = host.lease.reconfigure(new.guarded, until: driver.leaseEnds) { driver.handle(.leaseLost(loss)) }
    host.reconfigure(settings, keys)
    if !FlightRecorder.bears(settings) { driver.recorder = nil }
    driver.handle(.reconfigure(settings, fingerprint: new.fingerprint))
    host.routers.closeRemoved(settings)
    host.network.readTables(for: driver)
  }

  /// Hands everything over, and then ends the agent.
  func leave() { driver.handle(.leave) }

  /// How things stand at this moment.
  var snapshot: Snapshot {
    var snapshot: Snapshot = Snapshot(node: driver.status)
    snapshot.present = host.network.present
    snapshot.refusals = host.transport.refusals
    snapshot.ownAddresses = host.network.own.faults
    snapshot.sending = host.sending.faults
    snapshot.missingRouting = host.network.missingRouting
    snapshot.routerWarnings = host.routers.warnings
    snapshot.isRealtime = isRealtime
    snapshot.gate = host.lease.state
    snapshot.renewalProblem = host.lease.renewer.problem
    snapshot.guardian = host.guardian.isAlive ? host.guardian.pid : nil
    snapshot.measurements.lateness = driver.lateness
    snapshot.measurements.failovers = host.arrivals.failovers
    snapshot.measurements.handovers = host.arrivals.handovers
    snapshot.measurements.additions = host.network.additions
    snapshot.measurements.removals = host.network.removals
    snapshot.measurements.refusedChanges = host.network.refusedChanges
    return snapshot
  }
}

// MARK: From other threads

/// Settings with what follows from them, worked out where no heartbeat waits for that.
private struct PreparedSettings: Sendable {
  let settings: ClusterSettings
  let fingerprint: UInt64
  let guarded: GuardedAddresses

  init(_ settings: ClusterSettings) {
    (self.settings, fingerprint, guarded) = (settings, settings.fingerprint, settings.guardedAddresses)
  }
}

extension NIOLoopBound<LocalNode> {
  /// Applies a new configuration, and waits for that. Hundreds of addresses take a good part of a short lease, so they get all of
  /// one: they come right after a heartbeat.
  func reconfigure(_ settings: ClusterSettings, keys: KeyRing) {
    let (new, count) = (PreparedSettings(settings), settings.addressCount)
    let applied = eventLoop.flatSubmit {
      let former = value.driver.settings
      let isTight = max(count, former.addressCount) > HostLease.few && former.interval < .seconds(1)
      let delay = isTight ? value.driver.timeToHeartbeat + .milliseconds(1) : .zero
      return eventLoop.scheduleTask(in: TimeAmount(delay)) { value.reconfigure(new, keys: keys) }.futureResult
    }
    // A loop that refuses is ending.
    try? applied.wait()
  }
}

/// A node with its driver. Used on the heartbeat loop only.
protocol DrivenNode: AnyObject, SendableMetatype {
  var driver: NodeDriver { get }
  /// How things stand at this moment.
  var snapshot: Snapshot { get }
}

/// What another node was last heard to be.
struct HeardNode {
  /// That of the configuration which it runs.
  let fingerprint: UInt64
  let isAlive: Bool
}

extension DrivenNode {
  /// The other nodes that were ever heard, by their names.
  var heardNodes: [String: HeardNode] {
    let known = driver.sessions.compactMap { session in
      session.report.map { report in
        (driver.settings.nodes[session.node].name, HeardNode(fingerprint: report.fingerprint, isAlive: session.isAlive))
      }
    }
    return Dictionary(known, uniquingKeysWith: { first, _ in first })
  }
}

extension NIOLoopBound where Value: DrivenNode {
  /// The same for another thread, which waits for that.
  func heardNodes() -> [String: HeardNode] { (try? eventLoop.submit { value.heardNodes }.wait()) ?? [:] }
}

/// The node as the control server asks it.
struct NodeHandle<Value: DrivenNode>: NodeAccess {
  let node: NIOLoopBound<Value>

  func snapshot(_ completion: @escaping @Sendable (Snapshot) -> Void) { node.execute { completion($0.snapshot) } }

  func capture(_ completion: @escaping @Sendable (FlightRecording?) -> Void) {
    node.execute { $0.driver.capture(completion) }
  }

  func handover(of group: String, to target: String?, answer: @escaping @Sendable (Response) -> Void) {
    node.execute { $0.driver.handover(of: group, to: target, answer: answer) }
  }

  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void) {
    node.execute { $0.driver.maintenance(on, for: span, answer: answer) }
  }
}
