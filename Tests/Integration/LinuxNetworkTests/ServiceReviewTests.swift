// Reviews of a large IPVS table read little, and still find each outside change in time. Two run per second.

import Balancing
import Base
import System
import Testing

@testable import LinuxNetwork

/// A kernel's table that counts the entries read from it.
private struct CountingTable: ReviewedTable {
  var services: [ServiceTraffic: VirtualService]
  var entriesRead = 0
  var isListable = true

  mutating func installedServices() throws(Errno) -> [InstalledService] {
    guard isListable else { throw Errno(code: 11) }
    entriesRead += services.count
    return services.values.map { InstalledService(VirtualService($0.traffic, scheduler: $0.scheduler)) }
  }

  mutating func installedServers(of wanted: [ServiceTraffic]) -> [[RealServer]] {
    // The kernel lists the newest server first.
    let found = wanted.map { Array((services[$0]?.servers ?? []).reversed()) }
    entriesRead += found.joined().count
    return found
  }
}

private func server(_ number: UInt32, weight: UInt16 = 1) -> RealServer {
  RealServer(IPAddress(v4: 0x0a00_0100 + number), port: 80, forwarding: .nat, weight: weight)
}

private func traffic(_ number: Int) -> ServiceTraffic {
  .port(UInt16(number), of: IPAddress(v4: 0x0a00_0005), over: .tcp)
}

/// Services with ten servers each, all installed.
private struct Director {
  let wanted: [VirtualService]
  var table: CountingTable
  var installed: [ServiceTraffic: InstalledService]
  var reviews = ServiceReview()

  init(services count: Int = 1000) {
    let servers = (1...10).map { server($0) }
    wanted = (1...count).map { number in
      var service = VirtualService(traffic(number), scheduler: .wlc)
      service.servers = servers
      return service
    }
    table = CountingTable(services: Dictionary(uniqueKeysWithValues: wanted.map { ($0.traffic, $0) }))
    installed = table.services.mapValues { InstalledService($0) }
  }

  /// The services that so many reviews find changed.
  mutating func review(times: Int) throws -> Set<ServiceTraffic> {
    var found: Set<ServiceTraffic> = []
    for _ in 0..<times { found.formUnion(try reviews.update(&installed, among: wanted, from: &table)) }
    return found
  }

  var repairs: [ServiceChange] { ServicePlan.changes(from: Array(installed.values), to: wanted) }
}

struct ServiceReviewTests {
  @Test(arguments: [50, 1000, 4000])
  func `at rest a review reads a hundred entries on average, whatever the size`(services: Int) throws {
    var director = Director(services: services)
    #expect(try director.review(times: 80).isEmpty)
    #expect(director.table.entriesRead == 80 * 100)
  }

  @Test func `the next review finds all of a cleared table`() throws {
    var director = Director()
    director.table.services = [:]
    #expect(try director.review(times: 1).count == 1000)
    #expect(director.installed.isEmpty)
  }

  @Test(arguments: [(50, 1), (1000, 20)])
  func `a deleted or edited service is found in a second per hundred services`(services: Int, reviews: Int) throws {
    var director = Director(services: services)
    director.table.services[traffic(services)] = nil
    director.table.services[traffic(services - 1)]?.scheduler = .rr
    director.table.services[traffic(9999)] = VirtualService(traffic(9999), scheduler: .rr)
    #expect(try director.review(times: reviews) == [traffic(services), traffic(services - 1)])
    #expect(
      director.repairs.filter { $0.server == nil } == [
        .edit(director.wanted[services - 2]), .add(director.wanted[services - 1]),
      ]
    )
  }

  @Test(arguments: [(5, 1), (1000, 200)])
  func `a deleted or reweighted server is found in a second per ten services`(services: Int, reviews: Int) throws {
    var director = Director(services: services)
    let last = traffic(services)
    director.table.services[last]?.servers = [server(2, weight: 7)] + (3...10).map { server($0) }
    #expect(try director.review(times: reviews) == [last])
    #expect(director.repairs == [.addServer(server(1), last), .editServer(server(2), last)])
  }

  @Test func `after a difference one pass is ten times as fast`() throws {
    var director = Director()
    for number in [1, 1000] { director.table.services[traffic(number)]?.servers.removeLast() }
    #expect(try director.review(times: 21) == [traffic(1), traffic(1000)])
    _ = try director.review(times: 20)
    director.table.entriesRead = 0
    #expect(try director.review(times: 20).isEmpty)
    #expect(director.table.entriesRead == 20 * 100)
  }

  @Test func `a failed read changes nothing`() throws {
    var director = Director(services: 5)
    (director.table.services, director.table.isListable) = ([:], false)
    #expect(throws: Errno.self) { try director.review(times: 1) }
    #expect(director.repairs.isEmpty)
  }
}
