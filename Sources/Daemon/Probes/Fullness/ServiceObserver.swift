// Looks at the sockets of a service on side threads, so that a host with many connections delays no other probe.

import Base
import Glibc
import Health
import LinuxNetwork
import NIOCore
import System

/// Observes one local service for all probes of it, however many groups have one. Confined to one event loop.
final class ServiceObserver {
  typealias Observation = (evidence: Fullness, clients: Int?)
  typealias Comparison = @Sendable (ServiceSockets) -> Observation

  /// The kernel has no event for one listener's end, so it is asked this often, in microseconds.
  private static let pollSpacing: UInt32 = 10_000

  /// Nil for the services whose sockets cannot be listed. Their listings are empty.
  private let endpoint: Endpoint?
  private let loop: any EventLoop
  private let isStopped = StopFlag()
  private var requests: [(compare: Comparison, then: (Observation) -> Void)] = []
  /// The number of requests, from the first, that the running listing will answer.
  private var underWay: Int = 0
  private var watchers: [ObjectIdentifier: () -> Void] = [:]
  /// Ends the thread that polls the listener.
  private var polling: StopFlag?

  init(of endpoint: Endpoint?, on loop: any EventLoop) {
    self.endpoint = endpoint
    self.loop = loop
  }

  /// Passes a new listing to `compare` on a side thread, and its result to `then` on the event loop. A listing that
  /// fails is empty, and so excuses nothing.
  func list(_ compare: @escaping Comparison, then: @escaping (Observation) -> Void) {
    requests.append((compare, then))
    startListing()
  }

  /// Calls `gone` once when nothing listens any more. Nil ends the caller's watch.
  func watchListener(for who: AnyObject, gone: (() -> Void)?) {
    watchers[ObjectIdentifier(who)] = gone
    if watchers.isEmpty { polling.take()?.raise() } else if polling == nil { startPolling() }
  }

  func stop() {
    isStopped.raise()
    polling.take()?.raise()
  }

  private func startListing() {
    guard underWay == 0, !requests.isEmpty, !isStopped.isRaised else { return }
    underWay = requests.count
    let comparisons: [Comparison] = requests.map { $0.compare }
    let home = NIOLoopBound(self, eventLoop: loop)
    let finish: @Sendable (ServiceSockets?) -> Void = { [isStopped] sockets in
      let results: [Observation] = comparisons.map { $0(sockets ?? ServiceSockets()) }
      if !isStopped.isRaised { home.eventLoop.execute { home.value.listed(results) } }
    }
    let hasThread: Bool = SideThread.start { [endpoint] in
      finish(endpoint.flatMap { try? ServiceListing.sockets(at: $0) })
    }
    if !hasThread { finish(nil) }
  }

  private func listed(_ results: [Observation]) {
    for (request, result) in zip(requests, results) { request.then(result) }
    requests.removeFirst(underWay)
    underWay = 0
    startListing()
  }

  private func startPolling() {
    guard let endpoint else { return }
    let isOver = StopFlag()
    let home = NIOLoopBound(self, eventLoop: loop)
    let hasThread: Bool = SideThread.start { [endpoint] in
      // An error ends the wait too, which costs each probe one more attempt.
      try? ServiceObserver.waitWhileListening(at: endpoint, unless: isOver)
      if !isOver.isRaised { home.eventLoop.execute { home.value.listenerEnded() } }
    }
    if hasThread { polling = isOver }
  }

  private static func waitWhileListening(at endpoint: Endpoint, unless isOver: StopFlag) throws(Errno) {
    var table = try PortTable()
    while !isOver.isRaised {
      let ports: [PortTable.Port] = try table.listeners(on: endpoint.port)
      guard ports.contains(where: { $0.listener.serves(endpoint.address) }) else { return }
      usleep(pollSpacing)
    }
  }

  private func listenerEnded() {
    polling.take()?.raise()
    for gone in exchange(&watchers, with: [:]).values { gone() }
  }
}
