// This host's node and its state on the heartbeat loop. Other threads reach it through that loop.

import Base
import ConfigFile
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
import Speaker
import System
import Wire

/// The node of this host. Used on the heartbeat loop only.
final class LocalNode {
  let driver: NodeDriver
  private let effects: NodeEffects
  private var isRealtime: Bool = false

  /// - Parameter node: A node that has not been started yet.
  init(_ node: Node, _ effects: NodeEffects, on eventLoop: any EventLoop) {
    driver = NodeDriver(node, on: eventLoop, host: effects)
    self.effects = effects
    driver.hearOutages = effects.outages.hear
    driver.didHandle = effects.outages.followArrivals
    driver.hearServerDrains = effects.serverDrains.hear
    driver.hearReachNotes = effects.reach.hear
    driver.hearSessions = effects.outages.note(routed:for:)
  }

  /// A handle by which other threads reach this node through its event loop.
  var bound: NIOLoopBound<LocalNode> { NIOLoopBound(self, eventLoop: driver.eventLoop) }
  var serverDrains: DrainExchange { effects.serverDrains }
  fileprivate var reach: ReachExchange { effects.reach }
  /// Nil for a witness.
  fileprivate var host: HostEffects? { effects.host }

  /// Starts the node with the host's initial links and addresses. `opened` is nil for a witness.
  func start(on opened: OpenedHost?) {
    if let memory = opened?.guardian.program.memory, FlightRecorder.supports(driver.settings) {
      driver.recorder = FlightRecorder(descriptor: memory, settings: driver.settings, on: driver.eventLoop)
      FlightLog.warmUp()
    }
    effects.transport.listen(driver)
    effects.outages.start(for: driver)
    isRealtime = opened?.isRealtime ?? false
    if let opened { host?.start(on: opened, for: driver) }
    driver.handleTogether([.host(.keys(effects.transport.keys.ring.tags)), .start])
  }

  /// Lets the node run probes outside their schedule.
  func connect(_ probes: ProbeRunner) { host?.probes = probes }

  func probed(_ results: [ProbeRunner.Finished]) {
    effects.outages.note(results, for: driver)
    driver.handle(
      results.lazy.map { key, result in
        .probe(group: WireID(name: key.group), name: key.probe, of: key.node, result: result)
      }
    )
  }

  func networkChanged(_ events: [NetworkEvent]) {
    host?.network.changed(events, for: driver)
    for part in host?.parts ?? [] { part.networkChanged(events, for: driver) }
  }

  /// Applies a new configuration that was found to be good, and the keys that belong to it.
  fileprivate func reconfigure(_ new: PreparedSettings, keys: KeyRing) {
    let settings: ClusterSettings = effects.gated(new.settings)
    host?.network.prepare(for: settings, driver)
    host?.healthPorts.configure(new.ports)
    if let loss = host?.lease.reconfigure(new.guarded, until: driver.leaseEnds) { driver.handle(.leaseLost(loss)) }
    effects.reconfigure(settings, keys)
    if !FlightRecorder.supports(settings) { driver.recorder = nil }
    driver.handleTogether([.host(.keys(keys.tags)), .reconfigure(settings, fingerprint: new.fingerprint)])
    for part in host?.parts ?? [] { part.didConfigure(settings, for: driver) }
    host?.network.readTables(for: driver)
  }

  /// The current state of the node and its host, for status reports.
  var snapshot: Snapshot {
    var snapshot = Snapshot(node: driver.status)
    snapshot.refusals = effects.transport.refusals
    snapshot.sending = effects.sending.faults
    for session in driver.peers where session.isAlive {
      snapshot.signingKeys[session.node] =
        effects.transport.keys.ring(for: session.id, among: driver.peers).signingID
    }
    for session in driver.peers where !session.isAlive {
      let key: UInt8? = effects.transport.refusedKeys.key(of: session.id, at: snapshot.node.time)
      snapshot.refusedKeys[session.node] = key
    }
    snapshot.measurements.lateness = driver.lateness
    reach.report(to: &snapshot, driver)
    guard let host else { return snapshot }
    for part in host.parts { part.report(to: &snapshot) }
    snapshot.present = host.network.present
    snapshot.missingInterfaces = host.network.view.missingInterfaces
    snapshot.ownAddresses = host.network.own.faults
    snapshot.missingRouting = host.network.missingRouting
    snapshot.isRealtime = isRealtime
    snapshot.connections = host.connections.counts
    snapshot.gate = host.lease.state
    snapshot.renewalProblem = host.lease.renewer.problem
    snapshot.guardian = host.guardian.isAlive ? host.guardian.pid : nil
    snapshot.measurements.failovers = host.latency.failovers
    snapshot.measurements.handovers = host.latency.handovers
    snapshot.measurements.additions = host.network.additions
    snapshot.measurements.removals = host.network.removals
    snapshot.measurements.refusedChanges = host.network.refusedChanges
    return snapshot
  }

  /// The other nodes that were ever heard, by their names.
  fileprivate var heardNodes: [String: HeardNode] {
    let known = driver.peers.compactMap { session in
      session.report.map { report in
        (driver.settings.nodes[session.node].name, HeardNode(fingerprint: report.fingerprint, isAlive: session.isAlive))
      }
    }
    return Dictionary(known, uniquingKeysWith: { first, _ in first })
  }
}

// MARK: From other threads

/// Settings with their derived values, computed off the heartbeat loop so that no heartbeat is delayed.
private struct PreparedSettings: Sendable {
  let settings: ClusterSettings
  let fingerprint: UInt64
  let guarded: GuardedAddresses
  let ports: BoundHealthPorts

  init(_ settings: ClusterSettings, _ ports: BoundHealthPorts) {
    self.ports = ports
    (self.settings, fingerprint, guarded) = (settings, settings.fingerprint, settings.guardedAddresses)
  }
}

extension NIOLoopBound<LocalNode> {
  /// The other nodes that were ever heard. Waits for the loop.
  func heardNodes() -> [String: HeardNode] { (try? eventLoop.submit { value.heardNodes }.wait()) ?? [:] }

  /// Configures the BGP speaker for a configuration that has been applied.
  func speak(_ settings: ClusterSettings, _ passwords: BGPPasswords) {
    let plan: SpeakerPlan? = SpeakerPlan(settings, passwords)
    let virtual: Set<IPAddress> = plan == nil ? [] : Set(settings.groups.flatMap(\.virtualAddresses).map(\.address))
    execute { $0.host?.speaker.configure(plan, virtual: virtual, for: $0.driver) }
  }

  /// Ends the BGP sessions, and waits for that. To be called when the node has left.
  func finishSessions() { (try? eventLoop.submit { value.host?.speaker.link }.wait())?.finish() }

  /// Ends the connections of the groups that were handed over, and waits for that. To be called when the node has left.
  func finishConnections() {
    (try? eventLoop.submit { value.host?.drains.forwarder }.wait())?.finish(on: eventLoop)
    (try? eventLoop.submit { value.host?.connections }.wait())?.finish(on: eventLoop)
    (try? eventLoop.submit { value.host?.conntrack }.wait())?.finish(on: eventLoop)
  }

  /// Applies a new configuration and waits for that. Hundreds of addresses take much of a short lease, so a large
  /// configuration is applied right after a heartbeat, when the lease has just been renewed.
  ///
  /// - Parameter didApply: Called once the settings are in force, in the same turn of the loop.
  func reconfigure(
    _ settings: ClusterSettings,
    keys: KeyRing,
    ports: BoundHealthPorts,
    didApply: @escaping @Sendable () -> Void
  ) {
    let (new, count) = (PreparedSettings(settings, ports), settings.addressCount)
    let applied = eventLoop.flatSubmit {
      let former = value.driver.settings
      let isTight =
        value.host != nil && max(count, former.addressCount) > HostLease.few && former.interval < .seconds(1)
      let delay = isTight ? value.driver.timeToHeartbeat + .milliseconds(1) : .zero
      return eventLoop.scheduleTask(in: TimeAmount(delay)) {
        value.reconfigure(new, keys: keys)
        didApply()
      }.futureResult
    }
    // This fails only if the event loop is shutting down.
    try? applied.wait()
  }
}

/// The last known state of a peer.
struct HeardNode {
  /// The fingerprint of the configuration that the peer runs.
  let fingerprint: UInt64
  let isAlive: Bool
}

/// The control server's thread-safe access to the node.
struct NodeHandle: NodeAccess {
  let node: NIOLoopBound<LocalNode>

  func snapshot(_ completion: @escaping @Sendable (Snapshot) -> Void) { node.execute { completion($0.snapshot) } }

  func ping(_ completion: @escaping @Sendable () -> Void) { node.execute { _ in completion() } }

  func noteDrill(for span: Duration?) {
    node.execute { $0.driver.handle(.drill(until: span.map { BootClock.now + $0 })) }
  }

  func capture(_ completion: @escaping @Sendable (FlightRecording?) -> Void) {
    node.execute { $0.driver.capture(completion) }
  }

  func handover(of group: String, to target: String?, isForced: Bool, answer: @escaping @Sendable (Response) -> Void) {
    node.execute { $0.driver.handover(of: group, to: target, isForced: isForced, answer: answer) }
  }

  func checkVIPs(of group: String?, pings: Bool, completion: @escaping @Sendable () -> Void) {
    node.execute { $0.reach.checkNow(group, pings: pings, for: $0.driver, completion) }
  }

  func resumeFailback(of group: String) {
    node.execute { $0.driver.handle(.endManualHandover(group: WireID(name: group))) }
  }

  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void) {
    node.execute { $0.driver.maintenance(on, for: span, answer: answer) }
  }
}
