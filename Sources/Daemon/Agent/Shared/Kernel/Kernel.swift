// The kernel's tables, worked on by a thread of their own: a netlink call may wait for a lock that another process
// holds, and a heartbeat must not wait with it. One thread, so that operations happen in the order in which they were
// decided.
//
// A change that makes this host answer for a VIP is made only while the lease is valid, and taken back if it has run
// out meanwhile: this process may have been stopped between any two instructions.

import Journal
import Base
import Glibc
import LinuxNetwork
import NIOCore
import NIOPosix
import Synchronization
import System

/// Addresses and announcements, done in order on one thread.
final class Kernel: Sendable {
  let arp = ARPBudget()
  private let table: AddressTable
  private let announcer: Announcer
  private let thread = NIOThreadPool(numberOfThreads: 1)
  private let jobs = BatchQueue<Job>()
  /// When the lease ends, in nanoseconds of the boot clock; `Int64.min` if there is no lease.
  private let leaseEnds = Atomic<Int64>(.min)

  /// The routes, rules and IPVS services that could not be installed, with the errors.
  private let missing = Mutex<[RoutingEntry: Errno]>([:])
  private let isReviewDue = Atomic<Bool>(false)
  private let report: @Sendable (RoutingNews) -> Void

  private let services = Mutex(KnownServices())
  private let counting: ServiceCounting
  /// The thread that reads the counters of IPVS and of received frames.
  private let reader: NIOThreadPool = .started()

  private struct KnownServices: Sendable {
    var groups: [GroupServices] = []
    var pace: ReviewPace = .services
    /// Whether the agent is shutting down, so that no IPVS service may be installed any more.
    var isOver = false
  }

  /// - Parameter report: Receives news of routes, rules and services, on the kernel's thread.
  init(report: @escaping @Sendable (RoutingNews) -> Void = { _ in }) throws(SystemError) {
    self.report = report
    table = try AddressTable()
    announcer = try Announcer()
    counting = try ServiceCounting()
    thread.start()
  }

  /// Until when addresses may be added, refreshed and announced; nil for not at all.
  var deadline: Instant? {
    get {
      let nanoseconds = leaseEnds.load(ordering: .relaxed)
      return nanoseconds == .min ? nil : Instant(nanoseconds: nanoseconds)
    }
    set { leaseEnds.store(newValue?.nanoseconds ?? .min, ordering: .relaxed) }
  }

  var isTimely: Bool { deadline.map { BootClock.now < $0 } ?? false }

  // MARK: What is asked for

  /// Something that is to be done on the kernel's thread.
  private enum Job: Sendable {
    case work(@Sendable () -> Void)
    case change(Change)
    case announcement(Announcement)
    case question([VirtualAddress], interfaces: [String])
  }

  private struct Change: Sendable {
    let addresses: [VirtualAddress]
    let isToBePresent: Bool
    let isRefresh: Bool
    let lifetime: Duration
    let completion: @Sendable (String?) -> Void

    func isLike(_ other: Change) -> Bool {
      (isToBePresent, isRefresh, lifetime) == (other.isToBePresent, other.isRefresh, other.lifetime)
    }
  }

  private struct Announcement: Sendable {
    let addresses: [VirtualAddress]
    let interfaces: [String]
    let isBrief: Bool
    let form: ARPFrame.Form
    let isWanted: @Sendable () -> Bool
    let completion: @Sendable (String?) -> Void
  }

  /// Runs `work` on the kernel thread, after all jobs submitted earlier.
  func perform(_ work: @escaping @Sendable () -> Void) { submit(.work(work)) }

  /// Blocks the caller until all jobs submitted earlier are done, but not beyond `limit`.
  func awaitJobs(until limit: Instant) {
    let isDone = Atomic<Bool>(false)
    perform { isDone.store(true, ordering: .releasing) }
    while BootClock.now < limit {
      if isDone.load(ordering: .acquiring) { return }
      usleep(100)
    }
  }

  /// Adds or refreshes addresses if `present`, and removes them otherwise. The completion runs on the kernel thread and
  /// gets the first failure, or nil.
  ///
  /// - Parameter lifetime: How long the kernel keeps the addresses unless they are refreshed.
  func change(
    _ addresses: [VirtualAddress],
    present: Bool,
    isRefresh: Bool = false,
    for lifetime: Duration,
    completion: @escaping @Sendable (String?) -> Void
  ) {
    submit(
      .change(
        Change(
          addresses: addresses,
          isToBePresent: present,
          isRefresh: isRefresh,
          lifetime: lifetime,
          completion: completion
        )
      )
    )
  }

  /// When the first address of a removal was gone. Ask in the completion of `change`.
  var removalBegan: Instant? { table.removalBegan }

  /// Sets the addresses kept only for a drain. The completion gets any failure, on the kernel thread.
  func setDraining(_ all: Set<VirtualAddress>, completion: @escaping @Sendable (String?) -> Void) {
    perform { [table] in
      do throws(SystemError) {
        try table.setDraining(all)
        completion(nil)
      } catch {
        completion("\(error)")
      }
    }
  }

  /// Announces addresses to the neighbours once; the completion gets the cause of the first failure.
  ///
  /// - Parameters:
  ///   - interfaces: The interfaces to announce on; if empty, each address's own interface.
  ///   - isBrief: Whether one frame is enough for each.
  ///   - form: The form of that one frame in IPv4.
  ///   - isWanted: Asked on the kernel thread when the announcement's turn has come.
  func announce(
    _ addresses: [VirtualAddress],
    on interfaces: [String],
    isBrief: Bool,
    form: ARPFrame.Form = .request,
    if isWanted: @escaping @Sendable () -> Bool = { true },
    completion: @escaping @Sendable (String?) -> Void
  ) {
    submit(
      .announcement(
        Announcement(
          addresses: addresses,
          interfaces: interfaces,
          isBrief: isBrief,
          form: form,
          isWanted: isWanted,
          completion: completion
        )
      )
    )
  }

  /// Announces those of the host's own addresses that are on this interface. This needs no lease.
  func announce(own addresses: [IPAddress], on interface: String) {
    perform { [announcer, arp] in
      for address in announcer.announce(own: addresses, on: interface) where address.family == .v4 {
        for _ in ARPFrame.Form.allCases { arp.note(.announcement, at: BootClock.now) }
      }
    }
  }

  /// Queries the link for addresses that this host lacks. This needs no lease, since it draws no traffic here.
  func ask(about addresses: [VirtualAddress], on interfaces: [String]) {
    submit(.question(addresses, interfaces: interfaces))
  }

  private func submit(_ job: Job) {
    if jobs.add(job) { thread.submit { [self] _ in work() } }
  }

  // MARK: On the kernel's thread

  /// Runs the queued jobs in order, merging consecutive address changes of many groups into one request.
  private func work() {
    var changes: [Change] = []
    var count = 0
    var targets = AnnouncementTargets(announcer: announcer, table: table)
    for job in jobs.takeAll() {
      if case .change(let next) = job, changes.last?.isLike(next) ?? true, count < Self.addressesAtOnce {
        changes.append(next)
        count += next.addresses.count
        continue
      }
      // Address changes may create interfaces, so the cached announcement targets are discarded.
      if !changes.isEmpty { targets = AnnouncementTargets(announcer: announcer, table: table) }
      carryOut(changes)
      (changes, count) = ([], 0)
      switch job {
      case .work(let work):
        work()
        targets = AnnouncementTargets(announcer: announcer, table: table)
      case .change(let change): (changes, count) = ([change], change.addresses.count)
      case .announcement(let announcement): carryOut(announcement, &targets)
      case .question(let addresses, let interfaces): announcer.ask(about: addresses, on: interfaces, &targets)
      }
    }
    carryOut(changes)
  }

  /// The most addresses changed before their completions are called.
  private static let addressesAtOnce = 256

  private func carryOut(_ changes: [Change]) {
    guard let first = changes.first else { return }
    let addresses = changes.count == 1 ? first.addresses : changes.flatMap(\.addresses)
    guard let failures = first.isToBePresent ? add(addresses, like: first) : table.remove(addresses) else {
      for change in changes { change.completion("the lease expired before the addresses were added") }
      return
    }
    defer {
      if !first.isToBePresent { table.settleServices() }
      reportRouting()
    }
    for change in changes {
      let own = changes.count == 1 ? failures : failures.filter { change.addresses.contains($0.address) }
      change.completion(Self.summary(own))
    }
  }

  /// Adds addresses and returns the failures. Returns nil, leaving none added, if the lease has expired.
  private func add(_ addresses: [VirtualAddress], like change: Change) -> [AddressFailure]? {
    guard isTimely else { return nil }
    let failures = table.add(addresses, lifetime: change.lifetime, isRefresh: change.isRefresh)
    guard isTimely else {
      // Another node may hold the VIPs by now.
      _ = table.remove(addresses)
      table.settleServices()
      table.removeIdleInterfaces()
      return nil
    }
    return failures
  }

  private static func summary(_ failures: [AddressFailure]) -> String? {
    let more = failures.count > 1 ? " (and \(failures.count - 1) more)" : ""
    return failures.first.map { "\($0)\(more)" }
  }

  private func carryOut(_ announcement: Announcement, _ targets: inout AnnouncementTargets) {
    // A late announcement would draw traffic to a host that does not answer.
    guard isTimely, announcement.isWanted() else { return }
    let (addresses, interfaces) = (announcement.addresses, announcement.interfaces)
    let forms: [ARPFrame.Form] = announcement.isBrief ? [announcement.form] : ARPFrame.Form.allCases
    let failures = announcer.announce(table.placed(addresses), on: interfaces, as: forms, &targets)
    announcement.completion(failures.first?.description)
    if !announcement.isBrief { announcer.ask(about: addresses, on: interfaces, &targets) }
  }

  // MARK: Routes and rules

  /// Sets the routes and rules that accompany each group's VIPs. The plan is computed on the kernel thread.
  func configure(_ plan: @escaping @autoclosure @Sendable () -> RoutingPlan) {
    perform { [self] in
      let moved = table.configure(plan())
      if !moved.isEmpty, isTimely { _ = announcer.announce(table.placed(moved)) }
      reportRouting()
    }
  }

  /// Repairs the routes to the clients of held VIPs, after addresses or links have changed or a route was removed.
  func reviewRoutes() {
    // A review that is already queued covers this event too.
    guard !isReviewDue.exchange(true, ordering: .sequentiallyConsistent) else { return }
    perform { [self] in
      isReviewDue.store(false, ordering: .sequentiallyConsistent)
      // Without a valid lease, the VIPs and their routes are about to be removed anyway.
      guard isTimely else { return }
      table.reviewRoutes()
      reportRouting()
    }
  }

  /// The routes, rules and services that should be here and are not, each with the cause. Any thread may ask.
  var missingRouting: [RoutingEntry: Errno] { missing.withLock { $0 } }

  private func reportRouting() {
    let (news, refused) = table.takeRoutingNews()
    missing.withLock { $0 = refused }
    for news in news { report(news) }
  }

  /// Removes an earlier incarnation's routes, rules and services. Returns those found, with the error if one remains.
  func withdraw(_ entries: [RoutingEntry]) -> [(entry: RoutingEntry, cause: Errno?)] { table.withdraw(entries) }

  /// Removes unused virtual MAC interfaces. That is slow, so call it after the successor has had time to take over.
  func clearUp() { perform { [table] in table.removeIdleInterfaces() } }

  // MARK: Virtual services

  /// Sets the desired IPVS services of each group. Call it twice a second while there are any, changed or not: it also
  /// restores entries removed externally, since the kernel has no event for that.
  func balance(_ groups: [GroupServices]) {
    perform { [self] in
      services.withLock { services in
        guard !services.isOver else { return }
        services.groups = groups
        table.balance(groups)
        let now = BootClock.now
        guard services.pace.isDue(at: now) else { return }
        table.reviewServices()
        services.pace.reviewed(from: now, to: BootClock.now)
      }
      reportRouting()
    }
  }

  /// Configures the IPVS sync daemon, which exchanges connections with other directors; nil stops it.
  func synchronize(_ sync: ServiceSync?) {
    perform { [self] in
      services.withLock { if !$0.isOver { table.synchronize(sync) } }
      reportRouting()
    }
  }

  /// Reads the IPVS counters. The completion runs on a thread that may block.
  func serviceCounters(_ completion: @escaping @Sendable (Result<[ServiceCounters], SystemError>) -> Void) {
    reader.submit { [self] _ in
      let known = services.withLock { $0.groups }.flatMap(\.services)
      completion(Result { () throws(SystemError) in try counting.counters(of: Set(known.map(\.traffic))) })
    }
  }

  /// Runs `work` in order on a thread that may block, without holding up a takeover.
  func read(_ work: @escaping @Sendable () -> Void) {
    reader.submit { _ in work() }
  }

  // MARK: On the calling thread

  /// Sends a frame directly, bypassing the kernel thread. Returns the error, or nil on success.
  func transmit(_ frame: [UInt8], on index: Int32) -> Errno? {
    if ARPFrame.isARP(frame) { arp.note(.question, at: BootClock.now) }
    do throws(Errno) {
      try announcer.transmit(frame, on: index)
      return nil
    } catch {
      return error
    }
  }

  /// Removes the IPVS services and unused virtual MAC interfaces, and stops the sync daemon, before the agent exits.
  func finish() {
    services.withLock { services in
      services.isOver = true
      table.balance([])
      table.synchronize(nil)
    }
    table.removeIdleInterfaces()
  }

  /// The addresses on the interfaces with these indexes, and Baton's on any.
  func addresses(on indexes: Set<Int32>) throws(SystemError) -> [InstalledAddress] {
    try table.addresses { $0.isOurs || indexes.contains($0.interfaceIndex) }
  }

  func addresses(where isWanted: (InstalledAddress) -> Bool = { _ in true }) throws(SystemError) -> [InstalledAddress] {
    try table.addresses(where: isWanted)
  }
}
