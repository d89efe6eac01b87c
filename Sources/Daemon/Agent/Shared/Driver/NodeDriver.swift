// Drives the node of this host: what happens goes in as inputs, and what the node wants done comes out as effects,
// which are carried out one after the other. The driver decides nothing. `EffectRunner` knows what may still be done
// once the lease is lost, and an `EffectHandler` how something is done on this host.
//
// All of this happens on the heartbeat loop. Slow or blocking work goes elsewhere: the kernel's tables to their own
// thread, the journal to the control loop. The answers come back as inputs.

import Base
import Control
import Election
import Health
import Heartbeats
import Journal
import NIOCore
import Recording
import Settings
import System

/// Carries out a node's effects. Used on the heartbeat loop only.
protocol EffectHandler: AnyObject {
  /// Carries out one effect. Results must reach the node later, as inputs: this must not call `driver.handle`.
  ///
  /// - Returns: Why the lease that the effect needed is lost; nil when it is not.
  func carryOut(_ effect: Effect, for driver: NodeDriver) -> LeaseLoss?

  /// Hands the driver the heartbeats and advertisements that have arrived.
  func readPending(into driver: NodeDriver)

  /// Called after the node has handled its inputs, and before any of the resulting effects is carried out.
  func didDecide(_ driver: NodeDriver)
}

extension EffectHandler {
  func didDecide(_ driver: NodeDriver) {}
}

protocol HeartbeatReceiver: AnyObject {
  /// Whether a datagram can be rejected by its header alone, before its authentication code is verified.
  func refuses(_ header: HeartbeatHeader) -> Bool
  /// Handles an authenticated heartbeat.
  func receive(_ heartbeat: Heartbeat)
}

/// Drives a node. Used on its event loop only.
final class NodeDriver: HeartbeatReceiver {
  let eventLoop: any EventLoop
  private var node: Node
  private let host: any EffectHandler
  private let clock: () -> Instant
  private var generator = NotedRandomness()
  /// Records the node's inputs for replay; nil if there is no memory for a recording.
  var recorder: FlightRecorder?
  /// Called after inputs, once their effects have been carried out.
  var didHandle: ((NodeDriver) -> Void)?
  /// Called with each heartbeat that carries outage notices, after the node has handled it.
  var hearOutages: ((Heartbeat, NodeDriver) -> Void)?
  /// The same for drains of real servers.
  var hearServerDrains: ((Heartbeat, NodeDriver) -> Void)?
  /// The same for notes about the check of VIPs.
  var hearReachNotes: ((Heartbeat, NodeDriver) -> Void)?
  /// Called with the address families that have a BGP session, before the node is told of them.
  var hearSessions: ((Set<IPAddress.Family>, NodeDriver) -> Void)?
  private var timer: (at: Instant, task: NIOScheduledCallback)?
  private var requests = OperatorRequests()
  /// How late the timer fired.
  private(set) var lateness = Histogram()

  /// - Parameter clock: The node's clock.
  init(
    _ node: Node,
    on eventLoop: any EventLoop,
    host: any EffectHandler,
    clock: @escaping () -> Instant = { BootClock.now }
  ) {
    self.node = node
    self.eventLoop = eventLoop
    self.host = host
    self.clock = clock
  }

  /// This driver, for other threads to reach it through its loop.
  var bound: NIOLoopBound<NodeDriver> { NIOLoopBound(self, eventLoop: eventLoop) }

  // MARK: Questions

  var status: NodeStatus { node.status(at: clock()) }
  /// Returns a group's current status, or nil if the group is not configured.
  func status(of group: WireID) -> GroupStatus? { ask { [now = clock()] in $0.status(of: group, at: now) } }
  /// The random ID that distinguishes this run of the agent from others.
  var bootID: UInt64 { node.bootID }
  /// The configuration in force.
  var settings: ClusterSettings { node.settings }
  /// How long the kernel keeps an address that is not refreshed.
  var addressLifetime: AddressLifetime { ask { $0.addressLifetime } }
  /// The VIPs that the node believes are on this host, by group.
  var held: [(group: WireID, addresses: [VirtualAddress])] { node.held }
  /// The VIPs that remain on this host only for a drain, by group.
  var draining: [(group: WireID, addresses: [VirtualAddress])] { node.draining }
  /// The latest time at which the agent's shutdown ends; nil unless it is stopping.
  var stopDeadline: Instant? { node.stopDeadline }
  /// When the lease ends; nil when nothing is held.
  var leaseEnds: Instant? { node.lease.isRunning ? node.lease.ends : nil }
  var peers: [PeerSession] { ask { $0.sessions } }
  var hasHeardPeer: Bool { node.hasHeardPeer }
  var timeToHeartbeat: Duration { node.nextHeartbeat.map { max($0 - clock(), .zero) } ?? .zero }
  func localName(of group: WireID, on peer: WireID) -> String? { ask { $0.localName(of: group, on: peer) } }
  func isUnreached(in group: String) -> Bool { ask { $0.isUnreached(in: group) } }
  func isArriving(_ group: String, on master: String, since: Instant) -> Bool {
    ask { $0.isArriving(group, on: master, since: since) }
  }
  func removedSince(_ group: WireID) -> Instant? { node.ask(group) { $0.removedSince } ?? nil }
  func removalTime(of group: String, on peer: String) -> Duration { ask { $0.removalTime(of: group, on: peer) } }
  var lease: Duration { ask { $0.leaseTiming.lease } }
  var countsFrames: Bool { ask { $0.countsFrames(at: clock()) } }
  func awaitsHooks(in group: WireID) -> Bool { ask { $0.awaitsHooks(in: group) } }
  /// Whether this node holds the group's VIPs.
  func holds(_ group: WireID) -> Bool { node.ask(group) { $0.isHolding } ?? false }
  func servesInPortions(_ group: WireID) -> Bool { node.ask(group) { $0.servesInPortions } ?? false }
  /// Whether a group is an anycast group that clients reach on another node.
  func isServedElsewhere(_ group: WireID) -> Bool { node.ask(group) { $0.isReachableElsewhere } ?? false }
  /// Returns a group's settings, or nil if the group is not configured.
  func settings(of group: WireID) -> GroupSettings? {
    ask { node in node.index(of: group).map { node.settings.groups[$0] } }
  }
  /// Returns a group's health according to its probes, or nil if the group is not configured.
  func health(of group: WireID) -> GroupHealth? { node.ask(group) { $0.health } }
  func excusedProbes(of group: WireID) -> [String] { node.ask(group) { $0.excusedProbes } ?? [] }
  var linkSilences: [LinkSilence] { ask { $0.linkSilences } }
  /// Returns when a peer's agent was last heard, or nil if it never was.
  func lastHeard(_ peer: String) -> Instant? {
    node.sessions.first { node.settings.nodes[$0.node].name == peer }?.lastHeard
  }
  /// Whether heartbeats pass in both directions between this node and the peer with this index.
  func isTwoWay(with peer: Int) -> Bool { ask { $0.isTwoWay(with: peer) } }

  /// `inout` avoids a copy of the node, which would cost more than each heartbeat's queries.
  private func ask<Answer>(_ question: (inout Node) -> Answer) -> Answer { question(&node) }

  // MARK: Inputs

  /// Whether a datagram can be rejected by its header alone, before its authentication code is verified.
  func refuses(_ header: HeartbeatHeader) -> Bool { node.refuse(header, at: clock()) }

  /// Handles an authenticated heartbeat.
  func receive(_ heartbeat: Heartbeat) {
    handle(.heartbeat(heartbeat))
    if !heartbeat.outages.isEmpty { hearOutages?(heartbeat, self) }
    if !heartbeat.serverDrains.isEmpty { hearServerDrains?(heartbeat, self) }
    if !heartbeat.reachNotes.isEmpty { hearReachNotes?(heartbeat, self) }
  }

  /// Passes one input to the node, and carries out the resulting effects.
  func handle(_ input: Input) { handle(CollectionOfOne(input)) }

  /// Passes inputs to the node one at a time, carrying out the effects of each before the next.
  func handle(_ inputs: some Sequence<Input>) {
    for input in inputs { turn([input]) }
    settle()
  }

  /// Passes simultaneous inputs to the node as one batch, or in several so that a heartbeat can be sent
  /// in between.
  func handleTogether(_ inputs: [Input]) {
    for start in stride(from: 0, to: inputs.count, by: Node.mostPerTurn) {
      turn(Array(inputs[start...].prefix(Node.mostPerTurn)))
    }
    settle()
  }

  private func turn(_ inputs: [Input]) {
    var loss = run(decide(inputs))
    while let cause = loss { loss = run(decide([.leaseLost(cause)])) }
  }

  /// Passes inputs to the node and the flight recorder, and returns the node's effects.
  private func decide(_ inputs: [Input]) -> [Effect] {
    let now = clock()
    recorder?.note(inputs, at: now, before: node)
    let effects = node.handle(inputs, at: now, using: &generator)
    let drawn = generator.takeDrawn()
    recorder?.note(drawn: drawn)
    return effects
  }

  /// Passes the recent flight recording to the completion, on any thread; nil if nothing was recorded.
  func capture(_ completion: @escaping @Sendable (FlightRecording?) -> Void) {
    if let recorder { recorder.capture(node, completion) } else { completion(nil) }
  }

  private func settle() {
    didHandle?(self)
    setTimer()
    // The status of all groups is expensive, and usually no request waits for it.
    if requests.canSettle(isMoving: ask { $0.isMoving }, at: clock) { requests.settle(status) }
  }

  /// Carries out effects. Returns how the lease was lost, or nil if it was not.
  private func run(_ effects: [Effect]) -> LeaseLoss? {
    host.didDecide(self)
    var runner = EffectRunner(effects)
    while let step = runner.next(at: clock()) {
      guard case .carryOut(let effect) = step else { continue }
      if case .answer(let request, let answer) = effect {
        requests.answer(request, answer, status)
      } else if let loss = host.carryOut(effect, for: self) {
        runner.noteLoss(loss)
      }
    }
    return runner.loss
  }

  private func setTimer() {
    guard let deadline = ask({ $0.nextDeadline }) else { return }
    // The timer is kept only if it is nearly right, because a needless wake-up costs more than setting a new one.
    if let timer, timer.at <= deadline, deadline - timer.at < Self.timerSlack { return }
    timer?.task.cancel()
    let delay = TimeAmount.nanoseconds(max((deadline - clock()).nanoseconds, 0))
    // Scheduling fails only if the event loop is shutting down.
    timer = try? (deadline, eventLoop.scheduleCallback(in: delay, handler: Timer(driver: bound, deadline: deadline)))
  }

  private struct Timer: NIOScheduledCallbackHandler, Sendable {
    let driver: NIOLoopBound<NodeDriver>
    let deadline: Instant

    func handleScheduledCallback(eventLoop: some EventLoop) { driver.value.wake(for: deadline) }
  }

  private func wake(for deadline: Instant) {
    timer = nil
    lateness.note(clock() - deadline)
    // NIO reads no socket while a timer is due, so an overloaded node would otherwise declare its peers dead.
    host.readPending(into: self)
    handle(.timer)
  }

  /// How early the timer may fire. This avoids resetting it under load, when each input moves the deadline a little.
  private static let timerSlack = Duration.milliseconds(1)

  // MARK: Operators

  /// Begins a handover; the answer comes when it is done, or refused.
  func handover(of group: String, to target: String?, isForced: Bool, answer: @escaping @Sendable (Response) -> Void) {
    let status = status
    let groups = status.groups.map(\.settings.name)
    guard groups.contains(group) else { return answer(.failure(.unknownGroup(group, known: groups))) }
    let nodes = status.settings.nodes.map(\.name)
    if let target, !nodes.contains(target) { return answer(.failure(.unknownNode(target, known: nodes))) }
    let number = requests.begin(group: group, status, answer)
    let id = WireID(name: group)
    handle(.handover(request: number, group: id, to: target, isForced: isForced))
  }

  /// Turns maintenance on or off. The answer comes once no group is moving any more.
  func maintenance(_ on: Bool, for span: Duration?, answer: @escaping @Sendable (Response) -> Void) {
    requests.awaitSettling(at: clock(), answer)
    handle(.maintenance(on: on, until: span.map { clock() + $0 }))
    // A timer ensures the answer, since no further input may arrive to trigger it.
    eventLoop.scheduleTask(in: TimeAmount(OperatorRequests.settleTimeout)) { [bound] in
      bound.value.requests.settle(bound.value.status)
    }
  }
}
