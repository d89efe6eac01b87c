// What probes and operators say of servers reaches the kernel and the journal, and outlives a reload and the agent.

import Balancing
import Base
import Control
import Election
import Health
import Heartbeats
import LinuxNetwork
import NIOEmbedded
import Probes
import Settings
import System
import Testing

@testable import Agent
@testable import Journal

/// Keeps what the kernel is told, and has counted what a test says.
private final class NotedTable: ServiceTable {
  let told = Collector<[GroupServices]>()
  let counters = Collector<[ServiceCounters]>()

  let syncs = Collector<ServiceSync?>()

  func synchronize(_ sync: ServiceSync?) { syncs.take(sync) }

  func balance(_ groups: [GroupServices]) { told.take(groups) }

  func serviceCounters(_ completion: @escaping @Sendable (Result<[ServiceCounters], SystemError>) -> Void) {
    completion(.success(counters.all.last ?? []))
  }

  /// The weight of each server that the kernel has.
  var weights: [String: UInt16] {
    let servers = told.all.last?.first?.services.first?.servers ?? []
    return Dictionary(uniqueKeysWithValues: servers.map { ("\($0.address)", $0.weight) })
  }
}

private func server(_ number: UInt32) -> RealServer {
  RealServer(IPAddress(v4: 0x0a00_0100 + number), port: 80, forwarding: .nat, weight: 1)
}

/// Settings whose group has a service with so many servers.
private func settings(servers count: UInt32) -> ClusterSettings {
  var settings = DriverStage.settings()
  let probe = ProbeSpecification(
    name: "http",
    kind: .tcp(TCPProbe(target: .endpoint(server(1).endpoint))),
    interval: .seconds(1),
    timeout: .seconds(1),
    rise: 1,
    fall: 1,
    consequence: .ineligible
  )
  guard count > 0 else { return settings }
  settings.groups[0].services = [
    ServiceSpecification(
      name: "http",
      traffic: [traffic],
      scheduler: .wlc,
      servers: (1...count).map { ServerSpecification(server($0), probe: probe) }
    )
  ]
  return settings
}

private let traffic = ServiceTraffic.port(80, of: IPAddress(v4: 0x0a00_0005), over: .tcp)

@Suite("Balancing service")
struct BalancingServiceTests {
  private let loop = EmbeddedEventLoop()
  private let kernel = NotedTable()
  private let kept = Collector<[DrainedServer]>()
  private let events = Collector<ServiceEvent>()
  private let status: StatusReport
  private let balancing: BalancingService

  init() throws {
    balancing = BalancingService([], on: loop, keep: kept.take, note: events.take)
    balancing.connect(kernel)
    balancing.configure(settings(servers: 2))
    let stage = ServicesStage()
    stage.connect()
    guard case .status(let report)? = stage.answer(.status(group: nil, watch: false)) else {
      throw Failure(.internal, "no status")
    }
    status = report
    loop.run()
  }

  private func find(_ number: UInt32, _ outcome: ProbeOutcome) {
    let key = ProbeKey(group: "web", probe: "http", server: server(number).endpoint)
    balancing.take([
      (key, ProbeResult(outcome: outcome)), (ProbeKey(group: "web", probe: "http"), ProbeResult(outcome: .reset)),
    ])
    loop.run()
  }

  private func drainServer(_ server: String, _ isOn: Bool = true, for seconds: Int? = nil) -> Response? {
    let answers = Collector<Response>()
    let request = ServerDrainRequest(service: "http", group: nil, server: server, isOn: isOn, seconds: seconds)
    loop.execute { [balancing, status] in balancing.drainServer(request, status, refusals: [:], answers.take) }
    loop.run()
    return answers.all.first
  }

  @Test func `a server that fails is left out, and a reload does not forget it`() {
    #expect(kernel.weights == ["10.0.1.1": 1, "10.0.1.2": 1])
    #expect(kernel.told.all.last?.first?.addresses == settings(servers: 1).groups[0].virtualAddresses)
    find(2, .refused)
    #expect(kernel.weights == ["10.0.1.1": 1])
    #expect(events.all.map(\.change) == [.serverDown(server(2), .refused)])
    balancing.configure(settings(servers: 3))
    loop.run()
    #expect(kernel.weights == ["10.0.1.1": 1, "10.0.1.3": 1])
    find(2, .passed(.milliseconds(1)))
    #expect(kernel.weights.count == 3)
  }

  @Test func `the kernel is told twice a second while there are services`() {
    let count = kernel.told.all.count
    loop.advanceTime(by: .seconds(3))
    #expect(kernel.told.all.count == count + 6)
    balancing.configure(settings(servers: 0))
    loop.run()
    #expect(kernel.told.all.last == [])
    let last = kernel.told.all.count
    loop.advanceTime(by: .seconds(3))
    #expect(kernel.told.all.count == last)
  }

  @Test func `a drain is answered, kept, and over with the last connection`() throws {
    kernel.counters.take([counters(active: 3)])
    guard case .drain(let report)? = drainServer("10.0.1.1", for: 600) else {
      Issue.record("no answer")
      return
    }
    #expect(report.server.name == "10.0.1.1:80" && report.server.connections == 3 && report.server.drain?.done == false)
    #expect(
      report.server.share == 0 && report.service.state == .serving && kernel.weights == ["10.0.1.1": 0, "10.0.1.2": 1]
    )
    #expect(kept.all.last?.map(\.server) == ["10.0.1.1:80"])
    kernel.counters.take([counters(active: 0)])
    loop.advanceTime(by: .seconds(1))
    guard case .becameIdle(server(1), _)? = events.all.last?.change else {
      Issue.record("\(events.all)")
      return
    }
    guard case .drain(let ended)? = drainServer("10.0.1.1:80", false) else {
      Issue.record("no answer")
      return
    }
    #expect(kept.all.last?.map(\.until) == [Timestamp(milliseconds: 0)])
    #expect(ended.server.drain == nil && kernel.weights == ["10.0.1.1": 1, "10.0.1.2": 1])
  }

  private func counters(active: UInt32) -> ServiceCounters {
    let server = ServerCounters(server(1).address, port: 80, active: active, inactive: 5)
    return ServiceCounters(traffic, total: TrafficCounters(), servers: [server])
  }

  @Test func `the timer follows a drain through a reload, and the slow start after it`() throws {
    var slow = settings(servers: 2)
    slow.groups[0].services[0].slowStart = .seconds(10)
    let start = Instant(nanoseconds: 0)
    var groups = BalancedGroups()
    func weight(after seconds: Int) -> UInt16? {
      _ = groups.advance(to: start + .seconds(seconds))
      return groups.table(at: start + .seconds(seconds)).first?.services.first?.servers.first?.weight
    }
    _ = groups.configure(slow, at: start)
    let full = try #require(weight(after: 0))
    _ = groups.change(ServiceName(group: "web", service: "http")) {
      $0.drainServer(server(1).endpoint, for: .seconds(5), at: start)
    }
    #expect(groups.isDraining && weight(after: 1) == 0)
    _ = groups.configure(slow, at: start + .seconds(2))
    let weights = [4, 5, 10, 15].compactMap(weight)
    #expect(weights == weights.sorted() && Set(weights).count == 4 && weights.last == full, "\(weights)")
    #expect(!groups.isDraining)
  }

  @Test func `a drain outlives the agent, unless its time was up`() {
    let memories = [1, 2].map { number in
      DrainedServer(
        group: "web",
        service: "http",
        server: server(number).name,
        until: .now + (number == 1 ? .seconds(60) : .seconds(-60))
      )
    }
    let next = BalancingService(memories, on: loop, keep: kept.take, note: events.take)
    next.connect(kernel)
    next.configure(settings(servers: 2))
    loop.run()
    #expect(kernel.weights == ["10.0.1.1": 0, "10.0.1.2": 1])
    #expect(kept.all.last?.count == 1)
  }

  @Test func `the end of a drain outlives the agent, and an older drain from a peer does not undo it`() throws {
    _ = drainServer("10.0.1.1", false)
    let saved = try #require(kept.all.last)
    let revision = try #require(saved.first?.revision)
    let next = BalancingService(saved, on: loop, keep: kept.take, note: events.take)
    next.connect(kernel)
    next.configure(settings(servers: 2))
    let key = DrainOrder.key(of: server(1), in: ServiceName(group: "web", service: "http"))
    for (other, weight) in [(revision - 1, UInt16(1)), (revision + 1, 0)] {
      next.adopt([ServerDrainNote(server: key, revision: other, left: nil, isReply: false)])
      loop.run()
      #expect(kernel.weights["10.0.1.1"] == weight)
    }
    #expect(kept.all.last?.map(\.revision) == [revision + 1])
  }

  @Test func `a command beats a drain from a node whose clock is far ahead`() {
    let key = DrainOrder.key(of: server(1), in: ServiceName(group: "web", service: "http"))
    balancing.adopt([ServerDrainNote(server: key, revision: 1 << 62 | 0xffff, left: nil, isReply: false)])
    loop.run()
    #expect(kernel.weights["10.0.1.1"] == 0)
    _ = drainServer("10.0.1.1", false)
    #expect(kernel.weights["10.0.1.1"] == 1)
  }

  @Test func `a drain is repeated until the peer has applied it, and then both are silent`() {
    let now = Instant(nanoseconds: 0)
    func orders(_ revision: UInt64) -> [UInt64: DrainOrder] {
      let name = ServiceName(group: "web", service: "http")
      return [7: DrainOrder(name: name, server: server(1), revision: revision, drain: nil, peers: ["a", "b"])]
    }
    var (toB, toA) = (PeerDrains(of: "b", orders(2)), PeerDrains(of: "a", orders(1)))
    let withoutRoom = toB.take(atMost: -1, of: orders(2), at: now)
    #expect(withoutRoom.isEmpty && PeerDrains(of: "witness", orders(2)).isUpToDate)
    let lost = toB.take(atMost: 9, of: orders(2), at: now)
    let repeated = toB.take(atMost: 9, of: orders(2), at: now)
    #expect(lost == repeated && repeated.map(\.revision) == [2])
    toA.hear(repeated, orders(1))
    #expect(toA.isUpToDate)
    toA.review(orders(2))
    let reply = toA.take(atMost: 9, of: orders(2), at: now)
    toB.hear(reply, orders(2))
    #expect(reply.map(\.isReply) == [true] && toA.isUpToDate && toB.isUpToDate)
  }

  @Test func `the kernel tells other hosts of connections when the configuration says so`() {
    var new = settings(servers: 2)
    new.serviceSync = new.serviceSync(on: "eth0")
    balancing.configure(new)
    balancing.configure(new)
    balancing.configure(settings(servers: 2))
    loop.run()
    #expect(kernel.syncs.all.map { $0?.interface } == ["eth0", nil])
  }

  @Test func `whoever means nothing that there is gets to know what there is`() {
    #expect(
      drainServer("10.0.1.9")
        == .failure(
          Failure(.unknownService, "web/http has no server \"10.0.1.9\"", hint: "servers are: 10.0.1.1:80, 10.0.1.2:80")
        )
    )
  }
}
