// A firewall or a sysctl can change at any time, so the agent keeps checking that it would forward clients to its
// containers. The election reads none of this.

import Base
import Glibc
import Heartbeats
import Journal
import LinuxNetwork
import NIOCore
import NIOPosix
import Settings
import System

/// Tells all nodes of the VIPs whose clients this host does not forward. Used on the heartbeat loop only.
final class PublishedPortWatch: HostService {
  weak var messenger: (any ReachMessenger)?
  private let journal: JournalService
  /// A large rule set takes long to read.
  private let thread: NIOThreadPool = .started()
  /// The first such VIP of each group, by the group's name.
  private var vips: [String: IPAddress] = [:]
  /// Nil while a round runs.
  private var dueAt: Instant? = BootClock.now
  /// The requests that wait for the next round.
  private var waiting: [() -> Void] = []
  private var isStopped: Bool = false

  private static let period: Duration = .seconds(2)
  private static let longestPause: Duration = .seconds(60)

  init(_ journal: JournalService) { self.journal = journal }

  func start(on host: OpenedHost, for driver: NodeDriver) { tick(driver) }

  func didConfigure(_ settings: ClusterSettings, for driver: NodeDriver) { check(for: driver) {} }

  func stop() { isStopped = true }

  /// Checks now. The findings are published before `completion` is called.
  func check(for driver: NodeDriver, completion: @escaping () -> Void) {
    waiting.append(completion)
    if dueAt != nil { beginRound(driver) }
  }

  private func tick(_ driver: NodeDriver) {
    guard !isStopped else { return }
    // Findings expire unless they are repeated.
    if let dueAt, dueAt <= BootClock.now { beginRound(driver) } else { publish(cleared: [], driver) }
    let bound = NIOLoopBound((watch: self, driver: driver), eventLoop: driver.eventLoop)
    driver.eventLoop.scheduleTask(in: TimeAmount(Self.period)) { bound.value.watch.tick(bound.value.driver) }
  }

  private func beginRound(_ driver: NodeDriver) {
    dueAt = nil
    let settings: ClusterSettings = driver.settings
    let served: [() -> Void] = exchange(&waiting, with: [])
    let finish: ([UnforwardedPort], Duration) -> Void = { [self] found, cost in
      // The routine rounds take about 2 % of a core at most.
      dueAt = BootClock.now + min(cost * 50, Self.longestPause)
      take(found, driver)
      for completion in served { completion() }
      if dueAt != nil, !waiting.isEmpty { beginRound(driver) }
    }
    let bound = NIOLoopBound(finish, eventLoop: driver.eventLoop)
    thread.submit { _ in
      SideThread.leaveRealtime()
      let start: Duration = Self.threadTime
      // DNAT needs connection tracking, which also tracks the heartbeats.
      let found: [UnforwardedPort] = Conntrack.isInUse ? PublishedPortCheck(settings)?.unforwardedPorts() ?? [] : []
      let cost: Duration = Self.threadTime - start
      bound.eventLoop.execute { bound.value(found, cost) }
    }
  }

  /// The CPU time of the calling thread. Elapsed time would put the next round off on a host that is merely busy.
  private static var threadTime: Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }

  private func take(_ found: [UnforwardedPort], _ driver: NodeDriver) {
    let former: [String: IPAddress] = exchange(&vips, with: [:])
    for port in found where !port.mayBeIntended && vips[port.group] == nil {
      vips[port.group] = port.vip
      guard former[port.group] == nil else { continue }
      journal.warn(
        "\(port.group): clients of \(port.vip) are not forwarded to \(port.container); `baton check` says why"
      )
    }
    publish(cleared: former.keys.filter { vips[$0] == nil }, driver)
  }

  private func publish(cleared: [String], _ driver: NodeDriver) {
    var notes: [ReachNote] = cleared.map { ReachNote(.forwarded, group: WireID(name: $0)) }
    for (group, vip) in vips {
      notes.append(ReachNote(.unforwarded, group: WireID(name: group), addresses: [vip]))
    }
    if !notes.isEmpty, !isStopped { messenger?.publish(notes, for: driver) }
  }
}
