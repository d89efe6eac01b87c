// Finds outside changes to virtual services at a cost that does not grow with the table.
//
// IPVS has no events and no generation number, and IPVS_CMD_GET_INFO returns only constants (ip_vs_ctl.c). So a review
// reads a fixed number of entries on average, and reads more only after it has found a difference.

import Balancing
import Base
import System

/// The kernel's virtual services, as far as a review reads them.
protocol ReviewedTable: ~Copyable {
  /// Every service, without its servers.
  mutating func installedServices() throws(Errno) -> [InstalledService]
  /// The servers of each of these services. A service that does not exist has none.
  mutating func installedServers(of services: [ServiceTraffic]) throws(Errno) -> [[RealServer]]
}

/// Compares a part of the kernel's table with what it should contain, and the next part at the next call.
struct ServiceReview: Sendable {
  /// The position of the service whose servers are read next.
  private var next: Int = 0
  private var reviewsSinceListing: Int = 0
  /// How many services are still to be read at the faster pace.
  private var suspects: Int = 0

  /// Of how many services a review reads the servers: at rest, and for one pass after a difference.
  private static let sample: (atRest: Int, afterDifference: Int) = (5, 50)
  /// How many services are listed per review, on average. The kernel only lists all of them at once.
  private static let listed: Int = 50

  /// Corrects `installed` where the kernel differs from it, and returns those services. Changes nothing if it throws.
  ///
  /// - Parameter wanted: The services in the order in which they take turns.
  mutating func update(
    _ installed: inout [ServiceTraffic: InstalledService],
    among wanted: [VirtualService],
    from table: inout some ReviewedTable & ~Copyable
  ) throws(Errno) -> Set<ServiceTraffic> {
    guard !wanted.isEmpty, !installed.isEmpty else { return [] }
    let turn: [ServiceTraffic] = takeTurn(among: wanted)
    var changed: [ServiceTraffic: InstalledService] = [:]
    for (traffic, servers) in zip(turn, try table.installedServers(of: turn)) {
      guard let known: InstalledService = installed[traffic] else { continue }
      var found: InstalledService = known
      found.service.servers = servers
      if Self.differs(found, from: known) { changed[traffic] = found }
    }
    reviewsSinceListing += 1
    // A cleared table shows in any sample, and is therefore listed at once.
    guard !changed.isEmpty || reviewsSinceListing * Self.listed >= wanted.count else { return [] }
    reviewsSinceListing = 0
    var missing = Set(installed.keys)
    for var found in try table.installedServices() {
      let traffic: ServiceTraffic = found.service.traffic
      guard missing.remove(traffic) != nil, let known: InstalledService = installed[traffic] else { continue }
      found.service.servers = (changed[traffic] ?? known).service.servers
      if Self.differs(found, from: known) { changed[traffic] = found }
    }
    let differing: Set<ServiceTraffic> = missing.union(changed.keys)
    for traffic in differing { installed[traffic] = missing.contains(traffic) ? nil : changed[traffic] }
    if !differing.isEmpty { suspects = wanted.count }
    return differing
  }

  private mutating func takeTurn(among wanted: [VirtualService]) -> [ServiceTraffic] {
    let count: Int = min(suspects > 0 ? Self.sample.afterDifference : Self.sample.atRest, wanted.count)
    defer { (next, suspects) = ((next + count) % wanted.count, max(suspects - count, 0)) }
    return (0..<count).map { wanted[(next + $0) % wanted.count].traffic }
  }

  /// The kernel lists servers in an order of its own, which is no difference.
  private static func differs(_ found: InstalledService, from known: InstalledService) -> Bool {
    found != known && !ServicePlan.changes(from: [found], to: [known.service]).isEmpty
  }
}
