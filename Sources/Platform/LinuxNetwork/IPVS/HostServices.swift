// Virtual services that come and go with addresses. They are there while one of their group's addresses is: added before the first,
// so that no client comes in vain, and removed after the last.
//
// The kernel does not say whose a service is. Configured services count as Baton's, and outside changes to them are
// reverted. All others stay as they are. The kernel has no events for services either, so they are polled.

import Balancing
import Base
import Glibc
import System

/// Addresses, and the virtual services that a host has with them.
package struct GroupServices: Hashable, Sendable {
  package let addresses: [VirtualAddress]
  package let services: [VirtualService]
  /// Whether a host has the services also while it has none of the addresses. Then a takeover waits for no service, and connections
  /// that it knows from the sync daemon count for their servers. It must not be so where the host is also a real server that
  /// answers directly: it would pass on what the other host sends it.
  package let isOnStandby: Bool

  package init(addresses: [VirtualAddress], services: [VirtualService], isOnStandby: Bool = false) {
    (self.addresses, self.services, self.isOnStandby) = (addresses, services, isOnStandby)
  }
}

/// The virtual services of the groups, and which of them are there.
struct HostServices: ~Copyable, Sendable {
  private var groups: [GroupServices] = []
  /// The positions of those groups whose services are to be here.
  private var serving: [Int] = []
  /// What is to be there, each once.
  private var wanted: [VirtualService] = []
  /// What the kernel has of Baton's, as far as is known.
  private var installed: [ServiceTraffic: InstalledService] = [:]
  /// The errors of wanted services that are missing or wrong.
  private var faults: [ServiceTraffic: Errno] = [:]
  private var news: [RoutingNews] = []
  private var sync = HostSync()
  private var table: ServiceTable
  private var reviews = ServiceReview()

  init() throws(Errno) { table = try ServiceTable() }

  /// Whether there is nothing to do, now or later.
  var isIdle: Bool { groups.isEmpty && installed.isEmpty && sync.isIdle }

  /// What should be here and is not, or not as it should be, each with the cause.
  var refused: [RoutingEntry: Errno] {
    var refused = Dictionary(uniqueKeysWithValues: faults.map { (RoutingEntry.service($0.key), $0.value) })
    if let sync = sync.wanted { refused[.sync(sync)] = self.sync.refused }
    return refused
  }

  /// What happened since the last call.
  mutating func takeNews() -> [RoutingNews] {
    defer { (news, sync.news) = ([], []) }
    return news + sync.news
  }

  // MARK: What is wanted

  /// Applies the groups' new services at once.
  mutating func configure(_ new: [GroupServices], while isHeld: (VirtualAddress) -> Bool) {
    guard new != groups else { return }
    groups = new
    serve(present(while: isHeld))
  }

  /// Adds the services of groups that get an address, and removes those of groups that have none any more.
  mutating func follow(while isHeld: (VirtualAddress) -> Bool) {
    let now = present(while: isHeld)
    if now != serving { serve(now) }
  }

  /// Has the services of these groups there, and no others.
  private mutating func serve(_ groups: [Int]) {
    serving = groups
    var known: Set<ServiceTraffic> = []
    wanted = groups.flatMap { self.groups[$0].services }.filter { known.insert($0.traffic).inserted }
    settle()
  }

  /// The groups whose services are to be here.
  private func present(while isHeld: (VirtualAddress) -> Bool) -> [Int] {
    groups.indices.filter { groups[$0].isOnStandby || groups[$0].addresses.contains(where: isHeld) }
  }

  /// Reverts the outside changes that the next review finds, and retries refused changes.
  mutating func review() {
    sync.settle(over: &table)
    guard !wanted.isEmpty else { return }
    // If the read fails, assume that nothing has changed.
    let changed: Set<ServiceTraffic> = (try? reviews.update(&installed, among: wanted, from: &table)) ?? []
    guard !changed.isEmpty || !faults.isEmpty else { return }
    settle()
    for traffic in changed where installed[traffic] != nil && faults[traffic] == nil {
      news.append(.restored(.service(traffic)))
    }
  }

  /// Removes services that another process of Baton's may have left; the cause of each that was not removed.
  mutating func remove(_ services: [ServiceTraffic]) -> [Errno?] {
    table.perform(services.map(ServiceChange.remove))
  }

  // MARK: Sync daemon

  /// Has the sync daemon run, or not.
  mutating func synchronize(_ new: ServiceSync?) {
    sync.wanted = new
    sync.settle(over: &table)
  }

  /// Stops a sync daemon that another process of Baton's may have left.
  mutating func remove(_ sync: ServiceSync) -> Errno? {
    do throws(Errno) {
      let left = try table.daemons().filter { $0.sync == sync }
      guard !left.isEmpty else { return Errno(code: ESRCH) }
      var failure: Errno?
      for daemon in left {
        do throws(Errno) { try table.stop(daemon) } catch { failure = error }
      }
      // A slow sync daemon may stop after the request has timed out.
      return try table.daemons().contains { $0.sync == sync } ? failure : nil
    } catch {
      return error
    }
  }

  // MARK: What is there

  /// Makes what is there what is wanted.
  private mutating func settle() {
    guard !wanted.isEmpty || !installed.isEmpty else { return faults.removeAll() }
    var failures: [ServiceTraffic: Errno] = [:]
    for _ in 0..<Self.attempts {
      failures = carryOut(ServicePlan.changes(from: Array(installed.values), to: wanted), for: wanted)
      // Something else may be there than was thought, such as what an earlier incarnation has left.
      guard !failures.isEmpty, (try? read(Set(failures.keys))) != nil else { break }
    }
    note(failures, of: wanted)
  }

  /// The second one knows what is there.
  private static let attempts = 2

  /// Has changes made, and notes what is there then; the cause for each service where one was refused.
  private mutating func carryOut(
    _ changes: [ServiceChange],
    for wanted: [VirtualService]
  ) -> [ServiceTraffic: Errno] {
    let outcomes = table.perform(changes)
    var failures: [ServiceTraffic: Errno] = [:]
    var goals = Dictionary(wanted.map { ($0.traffic, $0) }, uniquingKeysWith: { first, _ in first })
    for (change, outcome) in zip(changes, outcomes) {
      if case .remove(let traffic) = change {
        installed[traffic] = nil
        if let outcome, !HostRouting.isAbsence(outcome) { news.append(.remains(.service(traffic), outcome)) }
      } else if let outcome {
        if failures[change.traffic] == nil { failures[change.traffic] = Self.explain(outcome, of: change) }
      }
    }
    for change in changes where failures[change.traffic] == nil {
      if let goal = goals.removeValue(forKey: change.traffic) { installed[change.traffic] = InstalledService(goal) }
    }
    return failures
  }

  /// Adds what the kernel does not say: which server it is about, and what may be missing.
  private static func explain(_ cause: Errno, of change: ServiceChange) -> Errno {
    switch change {
    case .add(let service), .edit(let service):
      guard cause.code == ENOENT else { return cause }
      return Errno(code: cause.code, detail: "the kernel has no module ip_vs_\(service.scheduler.rawValue)")
    default:
      guard let server = change.server else { return cause }
      let place = "server \(server.name)"
      return Errno(code: cause.code, detail: cause.detail.map { "\(place): \($0)" } ?? place)
    }
  }

  /// Reads what the kernel has of some services, with their servers.
  private mutating func read(_ services: Set<ServiceTraffic>) throws(Errno) {
    var missing = services
    for found in try table.services() {
      var service = found.installed
      let traffic = service.service.traffic
      guard missing.remove(traffic) != nil else { continue }
      service.service.servers = try table.servers(of: traffic).map(\.server)
      installed[traffic] = service
    }
    for traffic in missing { installed[traffic] = nil }
  }

  private mutating func note(_ failures: [ServiceTraffic: Errno], of wanted: [VirtualService]) {
    let former = faults
    faults = failures
    for service in wanted {
      let traffic = service.traffic
      if let cause = failures[traffic] {
        if former[traffic]?.code != cause.code { news.append(.refused(.service(traffic), cause)) }
      } else if former[traffic] != nil {
        news.append(.accepted(.service(traffic)))
      }
    }
  }
}
