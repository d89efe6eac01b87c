// Runs the `ConnectionTracker` on a thread of its own. The heartbeat loop only leaves it notices and datagrams, and
// answers its rare questions, so no number of connections can hold up a heartbeat or a move.

import Base
import CLinux
import ConnectionFeed
import Connections
import ControlServer
import Election
import Glibc
import Journal
import NIOCore
import Settings
import Synchronization
import System
import Wire

/// Resets the connections that a move has broken. Any thread may use it.
final class ConnectionService: ConnectionListReceiver, Sendable {
  /// A request to count the open connections that a drain still waits for.
  struct Census: Sendable {
    let addresses: [IPAddress]
    /// The addresses of the node that serves the VIPs now.
    let master: [IPAddress]
    /// Receives the count on the connections' thread, or nil if the kernel cannot list the connections.
    let answer: @Sendable (Int?) -> Void
  }

  private struct Inbox {
    var censuses: [Census] = []
    var searches: [(vips: Set<IPAddress>, answer: @Sendable (Bool?) -> Void)] = []
    /// The connections that finished during drains, by group.
    var drained: [String: UInt64] = [:]
    var notices: [ConnectionNotice] = []
    var datagrams: [[UInt8]] = []
    /// Whether the peers or the configuration may have changed.
    var hasChanged = false
    /// Fulfilled when the thread has finished its work for the shutdown.
    var shutdown: EventLoopPromise<Void>?
    var isSignalled = false
  }

  private let inbox = Mutex(Inbox())
  private let doorbell = OwnedDescriptor(owning: eventfd(0, O_CLOEXEC | O_NONBLOCK))
  private let results = Mutex(ConnectionCounts())
  private let isRunning = Atomic<Bool>(false)

  /// The limit on queued datagrams. It fits the send windows of many peers, so only a flood reaches it.
  private static let mostDatagrams = 1024
  /// How long a stopping agent waits for its last connection list to be acknowledged and its sockets to be aborted.
  private static let shutdownTimeout: Duration = .seconds(3)
  /// How long the cached view of the node is used. While the nodes' files differ, the groups change without an event.
  private static let viewLifetime: Duration = .seconds(1)

  /// The current connection statistics, for the status.
  var counts: ConnectionCounts { results.withLock { $0 } }

  /// Passes an effect on to the tracker. Call it after the effect has been submitted to the kernel thread.
  func follow(_ effect: Effect) {
    if let notice = ConnectionNotice(effect) {
      post { $0.notices.append(notice) }
    } else if case .journal(.group(let group, .drainEnded(_, let finished, _, _, _))) = effect {
      post { $0.drained[group, default: 0] += UInt64(clamping: finished) }
    } else if effect.changesPeers {
      noteChange()
    }
  }

  /// Makes the tracker's thread reread the peers, because a peer's keys have changed.
  func noteChange() { post { $0.hasChanged = true } }

  /// Tells the tracker to which draining nodes the kernel forwards each VIP's packets.
  func noteForwarding(_ nodes: [IPAddress: Set<WireID>], isDefault: Bool) {
    post { $0.notices.append(.forwarding(nodes, isDefault: isDefault)) }
  }

  /// Tells the tracker whether the cloud is known to route these VIPs to this host.
  func notePlacement(of addresses: [IPAddress], isConfirmed: Bool) {
    post { $0.notices.append(.placement(addresses, isConfirmed: isConfirmed)) }
  }

  func count(_ census: Census) {
    guard isRunning.load(ordering: .relaxed) else { return census.answer(nil) }
    post { $0.censuses.append(census) }
  }

  /// Finds out whether these VIPs have clients. The answer comes on the connections' thread, and is nil if unknown.
  func findClients(on vips: Set<IPAddress>, answer: @escaping @Sendable (Bool?) -> Void) {
    guard isRunning.load(ordering: .relaxed) else { return answer(nil) }
    post { $0.searches.append((vips, answer)) }
  }

  /// Queues an unverified datagram of a peer's connection list.
  func receive(_ datagram: UnsafeRawBufferPointer) {
    post { if $0.datagrams.count < Self.mostDatagrams { $0.datagrams.append(Array(datagram)) } }
  }

  private func post(_ change: (inout Inbox) -> Void) {
    let isFirst: Bool = inbox.withLock { (inbox: inout Inbox) in
      change(&inbox)
      defer { inbox.isSignalled = true }
      return !inbox.isSignalled
    }
    if isFirst { eventfd_write(doorbell.number, 1) }
  }

  func start(_ node: NodeView, _ kernel: Kernel, _ journal: JournalService) {
    guard doorbell.number >= 0 else {
      return journal.warn("out of descriptors: connections are not reset until batond is restarted")
    }
    SideThread.insist { [self] in run(KernelConnections(node, kernel, journal), journal) }
    isRunning.store(true, ordering: .relaxed)
  }

  /// Sends the last connection list, aborts the remaining connections, and waits. Call it after the node has left.
  func finish(on loop: any EventLoop) {
    guard isRunning.exchange(false, ordering: .relaxed) else { return }
    let done: EventLoopPromise<Void> = loop.makePromise()
    let timer: Scheduled<Void> = loop.scheduleTask(in: TimeAmount(Self.shutdownTimeout)) { done.succeed() }
    post { $0.shutdown = done }
    try? done.futureResult.wait()
    timer.cancel()
  }

  // MARK: On its own thread

  private func run(_ host: KernelConnections, _ journal: JournalService) {
    var tracker = ConnectionTracker()
    var viewedAt: Instant?
    var shutdown: EventLoopPromise<Void>?
    while true {
      let news: Inbox = inbox.withLock { exchange(&$0, with: Inbox()) }
      if news.hasChanged || viewedAt.map({ host.now - $0 >= Self.viewLifetime }) ?? true {
        viewedAt = host.now
        host.refresh(&tracker)
      }
      tracker.follow(news.notices, at: host.now)
      for datagram in news.datagrams { receive(datagram, &tracker, host) }
      if let promise = news.shutdown {
        shutdown = promise
        tracker.leave(host)
      }
      for search in news.searches { search.answer(host.hasClients(on: search.vips)) }
      let counts: [Int?] = news.censuses.map { tracker.count($0.addresses, master: $0.master, host) }
      let deadline: Instant? = tracker.advance(host)
      if !tracker.isTickling { host.exemption.remove() }
      host.containers.expire()
      // The counts are answered after `advance`, so that the connection list is sent before the drain can end.
      for (census, count) in zip(news.censuses, counts) { census.answer(count) }
      let resets: [String: ResetCount] = tracker.takeResets(at: shutdown != nil && tracker.isFinished ? nil : host.now)
      publish(resets, tracker.listed, drained: news.drained, journal)
      if tracker.hasOverflowed {
        host.warn(
          "more than \(ConnectionList.limit) connections are open; clients beyond that are not reset after a move"
        )
      }
      if let shutdown, tracker.isFinished, host.containers.deadline == nil { return shutdown.succeed() }
      wait(until: [deadline, host.containers.deadline].compactMap(\.self).min())
    }
  }

  private func receive(_ datagram: [UInt8], _ tracker: inout ConnectionTracker, _ host: KernelConnections) {
    do throws(HeartbeatCodec.Refusal) {
      guard let (message, sender) = try host.codec?.decode(datagram) else { return }
      tracker.receive(message, from: sender, at: host.now)
    } catch {
      results.withLock { $0.refusals["\(error)", default: 0] += 1 }
    }
  }

  private func publish(
    _ resets: [String: ResetCount],
    _ listed: [String: Int],
    drained: [String: UInt64],
    _ journal: JournalService
  ) {
    // The counts are merged outside the lock, because the heartbeat loop takes that lock for the status.
    var counts: ConnectionCounts = self.counts
    counts.listed = listed
    counts.resets.merge(resets, uniquingKeysWith: +)
    counts.drained.merge(drained, uniquingKeysWith: +)
    results.withLock { $0 = counts }
    for event in HostEvent.reporting(resets) { journal.note(event) }
  }

  private func wait(until deadline: Instant?) {
    let milliseconds: Int64 = deadline.map { max(($0 - BootClock.now).nanoseconds + 999_999, 0) / 1_000_000 } ?? -1
    var rings: eventfd_t = 0
    if waitForEvent(on: doorbell.number, milliseconds: Int32(clamping: milliseconds)) {
      eventfd_read(doorbell.number, &rings)
    }
  }
}
