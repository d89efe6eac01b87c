// Forwards packets to draining nodes. Checking a node and listing sockets are slow, and must not delay a heartbeat or
// another group's move, so they run on a separate thread, which starts with the first drain.

import Base
import Connections
import Election
import Journal
import LinuxNetwork
import NIOCore
import NIOPosix
import Synchronization
import System

/// Keeps the kernel's forwarding tables, and tells the node when one fails. Any thread may use it.
final class ForwardingService: Sendable {
  private struct Running {
    let order: ForwardingOrder
    let layout: ForwardingLayout
    let driver: NIOLoopBound<NodeDriver>
    var renewedAt: Instant
    /// Whether the node has been told that this forwarding failed.
    var isLost: Bool = false
  }

  /// Used on the forwarder's thread only.
  private struct State {
    var tables: DrainForwarding?
    var running: [WireID: Running] = [:]
    var isWatching: Bool = false
    /// Cached results of reachability checks, so that one check serves all groups that move together.
    var verdicts: [HopCheck.Target: (answers: Bool, time: Instant)] = [:]
    var transits: [TransitCheck.Target: (answers: TransitCheck.Answers?, time: Instant)] = [:]
  }

  private struct Refusal: Error, CustomStringConvertible {
    let description: String
  }

  private let kernel: Kernel
  private let connections: ConnectionService
  private let journal: JournalService
  private let thread: NIOThreadPool = .started()
  private let state = Mutex<State>(State())
  private let isUsed = Atomic<Bool>(false)

  private static let pace: ReviewPace = .forwarding
  private static let verdictLifetime: Duration = .seconds(1)

  init(_ kernel: Kernel, _ connections: ConnectionService, _ journal: JournalService) {
    (self.kernel, self.connections, self.journal) = (kernel, connections, journal)
  }

  // MARK: What is asked for

  /// Makes the kernel load its modules before the first move needs them, and warns if the kernel cannot forward.
  func rehearse(cluster: String) {
    perform { [self] state in
      do throws(DrainForwardingError) {
        guard try !tables(of: cluster, &state).rehearse().hasEgressHook else { return }
        journal.warn(
          "this kernel has no netdev egress hook (Linux 5.16): an old master that drains to this node cannot open "
            + "connections from a VIP"
        )
      } catch {
        journal.warn("\(error): a move to this node resets connections instead of draining them")
      }
    }
  }

  /// Installs or updates the forwarding of a group's old connections to the nodes that drain them. The result reaches
  /// the node as the input `forwardingChanged`.
  func forward(_ order: ForwardingOrder, operation: UInt64, for driver: NIOLoopBound<NodeDriver>) {
    let asked: Instant = BootClock.now
    perform { [self] state in
      var failure: String?
      do {
        guard !order.isOverdue(after: BootClock.now - asked) else {
          throw Refusal(description: "too many groups move at once")
        }
        let layout: ForwardingLayout = try apply(order, &state)
        let former: Running? = state.running[order.group]
        state.running[order.group] = Running(order: order, layout: layout, driver: driver, renewedAt: BootClock.now)
        connections.noteForwarding(
          order.nodes.merging(former?.order.nodes.mapValues { _ in [] } ?? [:]) { new, _ in new },
          isDefault: order.isDefault
        )
        if !exchange(&state.isWatching, with: true) { watch(in: Self.pace.interval, on: driver.eventLoop) }
      } catch {
        failure = "\(error)"
      }
      let answer: Input = .forwardingChanged(group: order.group, operation: operation, failure: failure)
      driver.execute { $0.handle(answer) }
    }
  }

  /// Stops forwarding for a group, after which the clients that were left on other nodes are reset.
  func stop(_ group: WireID) {
    guard isUsed.load(ordering: .relaxed) else { return }
    perform { [self] state in
      guard let order = state.running.removeValue(forKey: group)?.order else { return }
      do throws(DrainForwardingError) {
        try state.tables?.remove(order.plan.group)
      } catch {
        journal.warn("\(error): clients of \(order.plan.group) may hang for \(ForwardingOrder.lifetime.readable)")
      }
      connections.noteForwarding(order.nodes.mapValues { _ in [] }, isDefault: order.isDefault)
    }
  }

  /// Calls the completion, on any thread, once all forwarding changes requested so far are done.
  func whenSettled(_ completion: @escaping @Sendable () -> Void) {
    if isUsed.load(ordering: .relaxed) { perform { _ in completion() } } else { completion() }
  }

  /// Waits up to a second for pending forwarding changes. Call it after the node has left.
  func finish(on loop: any EventLoop) {
    let done: EventLoopPromise<Void> = loop.makePromise()
    let timer: Scheduled<Void> = loop.scheduleTask(in: .seconds(1)) { done.succeed() }
    whenSettled { done.succeed() }
    try? done.futureResult.wait()
    timer.cancel()
  }

  private func perform(_ work: @escaping @Sendable (inout State) -> Void) {
    isUsed.store(true, ordering: .relaxed)
    thread.submit { [self] _ in state.withLock { work(&$0) } }
  }

  // MARK: On its own thread

  private func tables(of cluster: String, _ state: inout State) throws(DrainForwardingError) -> DrainForwarding {
    if let tables = state.tables { return tables }
    let tables = try DrainForwarding(cluster: cluster)
    state.tables = tables
    return tables
  }

  private func apply(_ order: ForwardingOrder, _ state: inout State) throws -> ForwardingLayout {
    guard !order.plan.links.isEmpty else {
      throw Refusal(description: "no VIP is on an Ethernet link that both nodes share")
    }
    let tables: DrainForwarding = try tables(of: order.cluster, &state)
    guard order.isFresh else {
      let layout: ForwardingLayout = state.running[order.group]?.layout ?? ForwardingLayout()
      try tables.update(layout.complete(order.plan))
      return layout
    }
    state.verdicts = state.verdicts.filter { BootClock.now - $0.value.time < Self.verdictLifetime }
    for check in order.checks {
      if state.verdicts[check.target] == nil { state.verdicts[check.target] = (try check.run(kernel), BootClock.now) }
      guard state.verdicts[check.target]?.answers == false else { continue }
      throw Refusal(description: "\(check.node) does not answer at \(check.hardwareAddress) on \(check.interface)")
    }
    let links = try EthernetLinks()
    let layout = ForwardingLayout(
      order.plan,
      links,
      shared: order.shared,
      answers: try checkTransit(order, links, &state)
    )
    for interface in layout.unanswered {
      journal.warn(
        "\(order.plan.group): packets with a client's source address do not reach the old master on \(interface): clients on that "
          + "network drain by the VIP's link, and hang until the drain ends if the old master has a strict rp_filter"
      )
    }
    try tables.install(layout.complete(order.plan), keeping: try Self.connections(of: order.kept))
    return layout
  }

  /// Returns the interfaces on which the old master answered. Throws if it is silent on an interface of the group.
  private func checkTransit(_ order: ForwardingOrder, _ links: EthernetLinks, _ state: inout State) throws
    -> TransitCheck.Answers
  {
    state.transits = state.transits.filter { BootClock.now - $0.value.time < Self.verdictLifetime }
    var all: TransitCheck.Answers = [:]
    for check in order.transits {
      if state.transits[check.target] == nil {
        state.transits[check.target] = (try check.run(kernel, links), BootClock.now)
      }
      guard let answers = state.transits[check.target]?.answers else { throw Refusal(description: check.failure) }
      all.merge(answers) { $0.union($1) }
    }
    return all
  }

  /// Returns this host's connections to these addresses, including NATed and half-open ones.
  private static func connections(of addresses: Set<IPAddress>) throws(SystemError) -> ConnectionList {
    guard !addresses.isEmpty else { return [:] }
    var sockets = try SocketTable()
    // The client of such a handshake may have repeated its SYN to the other host, and have its connection there.
    try sockets.dropStalledHandshakes(of: addresses)
    var found: [LocalConnection] = try sockets.connections(of: addresses, withClients: false, withHandshakes: true)
    if Conntrack.isInUse, var table = try? Conntrack() {
      // An error is ignored, because the connections' thread already warns of it.
      found += (try? table.translations(of: addresses))?.map(\.connection) ?? []
    }
    return found.served
  }

  private func watch(in delay: Duration, on loop: any EventLoop) {
    loop.scheduleTask(in: TimeAmount(delay)) { [self] in
      perform { [self] state in
        let begun: Instant = BootClock.now
        for group in Array(state.running.keys) { look(after: group, &state) }
        state.isWatching = !state.running.isEmpty
        if state.isWatching { watch(in: Self.pace.pause(after: BootClock.now - begun), on: loop) }
      }
    }
  }

  private func look(after group: WireID, _ state: inout State) {
    guard var running = state.running[group], !running.isLost, let tables = state.tables else { return }
    defer { state.running[group] = running }
    guard let cause = fault(of: &running, tables) else { return }
    running.isLost = true
    running.driver.execute { $0.handle(.forwardingLost(group: group, cause: cause)) }
  }

  /// Renews the forwarding table when that is due. Returns why it has stopped forwarding, or nil if it works.
  private func fault(of running: inout Running, _ tables: DrainForwarding) -> String? {
    switch tables.state(of: running.order.plan.group) {
    case .full: return "more than \(DrainForwarding.capacity) new connections arrived during the drain"
    case .expired: return "the forwarding table was not renewed in time"
    case .missing: return "another program removed or changed the forwarding table"
    case .forwarding: break
    }
    guard BootClock.now - running.renewedAt >= ForwardingOrder.lifetime / 3 else { return nil }
    do throws(DrainForwardingError) {
      try tables.update(running.layout.complete(running.order.plan))
      running.renewedAt = BootClock.now
      return nil
    } catch {
      return "\(error)"
    }
  }
}
