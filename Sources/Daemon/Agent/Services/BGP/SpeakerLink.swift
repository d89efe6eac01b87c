// Starts the BGP speaker process while BGP peers are configured, sends it the desired state, and replaces it if it
// exits or hangs. This runs on its own thread, so the heartbeat loop only has to store the desired state.

import BGP
import Base
import CLinux
import Glibc
import LinuxNetwork
import Probes
import Speaker
import Synchronization
import System

/// The connection to the current BGP speaker process. Any thread may use it.
final class SpeakerLink: Sendable {
  /// The desired state of the BGP speaker.
  struct Wishes: Sendable {
    /// Nil if no speaker should run.
    var plan: SpeakerPlan?
    /// The VIPs, which are never a next hop.
    var virtual: Set<IPAddress> = []
    var routes: [IPAddress: BGPRoute] = [:]
    /// `routesVersion` is incremented when the routes change, and `addressesVersion` when the host's addresses may
    /// have.
    var routesVersion: Int = 0
    var addressesVersion: Int = 0
    /// Incremented when a new lease follows an expired one, once `routes` holds the routes of the new lease.
    var resumptions: Int = 0
    /// The shutdown message sent to the routers when the plan is removed.
    var shutdownMessage: String = "the peer was removed"
  }

  enum News: Sendable {
    case sessions([BGPSessionStatus])
    /// The speaker process ended, hung or could not be started; the string says which.
    case lost(String)
  }

  /// Starts a speaker; may take some milliseconds.
  typealias Start = @Sendable () throws(Errno) -> StartedProber

  private let wishes = Mutex<Wishes>(Wishes())
  private let doorbell = OwnedDescriptor(owning: eventfd(0, O_CLOEXEC | O_NONBLOCK))
  private let isRung = Atomic<Bool>(false)
  private let isSpeaking = Atomic<Bool>(false)

  /// Missed reports after which a speaker counts as hung. Counted, not timed: the whole host may have stalled.
  private static let mostMissedReports: Int = 4

  /// Edits the desired state and wakes the link's thread. Never waits for the speaker.
  func change(_ edit: (inout Wishes) -> Void) {
    wishes.withLock { edit(&$0) }
    if !isRung.exchange(true, ordering: .sequentiallyConsistent) { eventfd_write(doorbell.number, 1) }
  }

  /// Starts the link's thread, and returns false if it cannot be created. After a success, do not call it again.
  func begin(_ start: @escaping Start, report: @escaping @Sendable (News) -> Void) -> Bool {
    doorbell.number >= 0 && SideThread.start { [self] in run(start, report) }
  }

  /// Tells the speaker to close its BGP sessions with a Cease notification, and waits up to a second for it to exit.
  func finish() {
    change { ($0.plan, $0.shutdownMessage) = (nil, "Baton is stopping") }
    for _ in 0..<1000 where isSpeaking.load(ordering: .sequentiallyConsistent) { usleep(1000) }
  }

  // MARK: On its own thread

  private var bell: pollfd { pollfd(fd: doorbell.number, events: Int16(POLLIN), revents: 0) }

  private func takeWishes() -> Wishes {
    var rings: eventfd_t = 0
    eventfd_read(doorbell.number, &rings)
    isRung.store(false, ordering: .sequentiallyConsistent)
    return wishes.withLock { $0 }
  }

  private func run(_ start: Start, _ report: (News) -> Void) {
    var backoff: Backoff = .brief
    while true {
      guard takeWishes().plan != nil else {
        waitForEvent(on: doorbell.number)
        continue
      }
      let begun: Instant = BootClock.now
      guard let cause = runOne(start, report) else { continue }
      report(.lost(cause))
      backoff.pause(afterLife: BootClock.now - begun)
    }
  }

  /// Runs one speaker process until it ends. Returns why it ended, or nil if it was asked to stop.
  private func runOne(_ start: Start, _ report: (News) -> Void) -> String? {
    isSpeaking.store(true, ordering: .sequentiallyConsistent)
    defer { isSpeaking.store(false, ordering: .sequentiallyConsistent) }
    let speaker: StartedProber
    do throws(Errno) { speaker = try start() } catch { return "no BGP speaker could be started: \(error)" }
    defer { speaker.end() }
    let stream = MessageStream(owning: speaker.stream)
    var briefing = Briefing()
    var (missed, checkAt): (Int, Instant) = (0, BootClock.now + SpeakerReport.interval)
    while missed <= Self.mostMissedReports {
      let wanted: Wishes = takeWishes()
      // Changes made while the speaker is not reading are sent later, together.
      stream.flush()
      if stream.isFlushed { for order in briefing.orders(for: wanted) { stream.queue(order.bytes) } }
      stream.flush()
      var polls: [pollfd] = [stream.interest, bell]
      polls.wait(until: checkAt)
      guard let messages = stream.receive() else { return briefing.isOver ? nil : "the BGP speaker ended" }
      for message in messages {
        guard let news = SpeakerReport(message) else { return "the BGP speaker sent a malformed report" }
        if case .sessions(let all) = news { report(.sessions(all)) }
        missed = 0
      }
      if BootClock.now >= checkAt { (missed, checkAt) = (missed + 1, BootClock.now + SpeakerReport.interval) }
    }
    return "the BGP speaker did not answer and was killed"
  }
}

/// The state already sent to one speaker process, so that only changes are sent.
private struct Briefing {
  private var plan: SpeakerPlan?
  private var routesVersion: Int?
  private var addressesVersion: Int?
  private var resumptions: Int = 0
  private var addresses: [BGPHostAddresses.Entry]?
  private(set) var isOver: Bool = false

  mutating func orders(for wanted: SpeakerLink.Wishes) -> [SpeakerOrder] {
    guard !isOver else { return [] }
    guard let new = wanted.plan else {
      isOver = true
      return [.stop(wanted.shutdownMessage)]
    }
    var orders: [SpeakerOrder] = []
    if wanted.routesVersion != routesVersion { orders.append(.routes(Array(wanted.routes.values))) }
    // If reading the host's addresses fails, the speaker's next report causes a retry.
    if wanted.addressesVersion != addressesVersion, let all = try? InstalledAddress.reachable() {
      let own: [BGPHostAddresses.Entry] = all.filter {
        $0.protocolTag != InstalledAddress.batonTag && !wanted.virtual.contains($0.address)
      }.map {
        BGPHostAddresses.Entry($0.address, prefixLength: $0.prefixLength, on: $0.interface, Self.lifetime(of: $0))
      }
      if own != addresses { orders.append(.addresses(own)) }
      (addresses, addressesVersion) = (own, wanted.addressesVersion)
    }
    if new != plan { orders.append(.configure(new)) }
    if exchange(&resumptions, with: wanted.resumptions) != wanted.resumptions { orders.append(.resume) }
    (plan, routesVersion) = (new, wanted.routesVersion)
    return orders
  }

  private static func lifetime(of address: InstalledAddress) -> BGPHostAddresses.Entry.Lifetime {
    if address.flags.contains(.deprecated) { return address.isTemporary ? .deprecatedTemporary : .deprecated }
    return address.isTemporary ? .temporary : address.flags.contains(.permanent) ? .permanent : .dynamic
  }
}
