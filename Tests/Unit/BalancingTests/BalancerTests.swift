// Which real servers get the connections of a service, in virtual time.

import Base
import Health
import Testing

@testable import Balancing

private let address = IPAddress(v4: 0xc000_020a)
private let start = Instant(nanoseconds: 1_000_000_000_000)

/// A server with this number at the end of its address.
private func server(_ number: UInt32, weight: UInt16 = 1) -> RealServer {
  RealServer(IPAddress(v4: 0x0a00_0000 + number), port: 80, forwarding: .nat, weight: weight)
}

private func service(_ weights: UInt16..., change: (inout ServiceSpecification) -> Void = { _ in }) -> Balancer {
  let servers = weights.enumerated().map { index, weight in
    ServerSpecification(server(UInt32(index + 1), weight: weight), probe: probe)
  }
  var specification = ServiceSpecification(
    name: "http",
    traffic: [.port(80, of: address, over: .tcp)],
    scheduler: .wlc,
    servers: servers
  )
  change(&specification)
  return Balancer(specification)
}

private let probe = ProbeSpecification(
  name: "http",
  kind: .tcp(TCPProbe(target: .endpoint(server(1).endpoint))),
  interval: .seconds(1),
  timeout: .seconds(1),
  rise: 2,
  fall: 3,
  consequence: .ignore
)

extension Balancer {
  /// Has a server pass or fail its probe so often that it counts.
  fileprivate mutating func find(_ number: UInt32, healthy: Bool, at now: Instant = start) -> [BalanceEvent] {
    let result = ProbeResult(outcome: healthy ? .passed(.milliseconds(1)) : .refused)
    return (1...3).flatMap { _ in record(result, of: server(number).endpoint, at: now) }
  }

  /// The weight of each server in the kernel, by the last number of its address.
  fileprivate func weights(at now: Instant = start) -> [Int: UInt16] {
    let servers = services(at: now).first?.servers ?? []
    return Dictionary(uniqueKeysWithValues: servers.map { (Int($0.address.number & 0xff), $0.weight) })
  }
}

@Suite("One virtual service")
struct BalancerTests {
  @Test func `a server is lost only if it fails again after the grace`() {
    var balancer = service(1, 1)
    let lost = [LostServer(server(1).endpoint, of: .port(80, of: address, over: .tcp))]
    _ = balancer.find(1, healthy: false)
    _ = balancer.find(1, healthy: false, at: start + .seconds(4))
    _ = balancer.record(ProbeResult(outcome: .passed(.zero)), of: server(1).endpoint, at: start + .seconds(6))
    #expect(balancer.weights() == [2: 1] && balancer.lostServers(at: start).isEmpty)
    _ = balancer.find(1, healthy: false, at: start + .seconds(7))
    #expect(balancer.lostServers(at: start) == lost)
    _ = balancer.find(1, healthy: true, at: start + .seconds(8))
    _ = balancer.find(1, healthy: false, at: start + .seconds(9))
    #expect(balancer.weights() == [2: 1] && balancer.lostServers(at: start).isEmpty)
  }

  @Test func `a failed server that stays in the table is not lost`() {
    for var balancer in [service(1), service(1, 1) { $0.onFailure = .drain }] {
      for seconds in [0, 60] { _ = balancer.find(1, healthy: false, at: start + .seconds(seconds)) }
      #expect(!balancer.servers[0].isHealthy && balancer.lostServers(at: start).isEmpty)
    }
  }

  @Test(arguments: [[1, 2, 3], [3, 2, 1], [2, 3, 1, 3]])
  func `the latest drain holds in whatever order they arrive`(revisions: [Int]) {
    var balancer = service(1, 1)
    let spans: [Duration?] = [nil, .zero, .seconds(9)]
    for revision in revisions {
      _ = balancer.order(server(1).endpoint, drainedFor: spans[revision - 1], revision: UInt64(revision), at: start)
    }
    #expect(balancer.servers[0].drain?.until == start + .seconds(9))
  }

  @Test func `a host that has just begun sends clients to all servers`() {
    let balancer = service(1, 2)
    #expect(balancer.weights() == [1: 1, 2: 2])
    #expect(balancer.services(at: start).map(\.traffic) == [.port(80, of: address, over: .tcp)])
    #expect(!balancer.isGrowing && !balancer.isDraining)
  }

  @Test func `a server that fails leaves, and comes back when it is well`() {
    var balancer = service(1, 1)
    #expect(balancer.find(1, healthy: true) == [])
    #expect(balancer.find(1, healthy: false) == [.serverDown(server(1), .refused)])
    #expect(balancer.weights() == [2: 1])
    #expect(balancer.find(1, healthy: true) == [.serverUp(server(1))])
    #expect(balancer.weights() == [1: 1, 2: 1])
  }

  @Test func `a server that cannot be probed leaves after a minute, unless no other can be probed either`() {
    for (unprobed, left): ([UInt32], Int) in [([1], 1), ([1, 2], 2)] {
      var balancer = service(1, 1)
      _ = balancer.find(1, healthy: true) + balancer.find(2, healthy: true)
      for second in 0...62 {
        #expect(balancer.weights().count == 2)
        for number in unprobed {
          let result = ProbeResult(outcome: .notAsked("EADDRNOTAVAIL"))
          _ = balancer.record(result, of: server(number).endpoint, at: start + .seconds(second))
        }
      }
      #expect(balancer.weights().count == left)
    }
  }

  @Test func `a server can keep its connections when it fails`() {
    var balancer = service(1, 1) { $0.onFailure = .drain }
    _ = balancer.find(1, healthy: false)
    #expect(balancer.weights() == [1: 0, 2: 1])
  }

  @Test func `one lost answer changes nothing`() {
    var balancer = service(1, 1)
    _ = balancer.find(1, healthy: true)
    #expect(balancer.record(ProbeResult(outcome: .refused), of: server(1).endpoint, at: start) == [])
    #expect(balancer.weights() == [1: 1, 2: 1])
  }

  @Test func `when all have failed, all go on`() {
    var balancer = service(1, 1)
    _ = balancer.find(1, healthy: false)
    #expect(
      balancer.find(2, healthy: false) == [
        .serverDown(server(2), .refused), .quorumLost(weight: 0, of: 1, sorryServer: nil),
      ]
    )
    #expect(balancer.isFailingOpen && balancer.weights() == [1: 1, 2: 1])
    #expect(balancer.find(2, healthy: true) == [.serverUp(server(2)), .quorumRegained(weight: 1, of: 1)])
    #expect(balancer.weights() == [2: 1])
  }

  @Test func `below the quorum the sorry server has all new connections`() {
    var balancer = service(1, 1, 1) {
      $0.quorum = 2
      $0.hysteresis = 1
      $0.sorryServer = server(9)
    }
    #expect(balancer.weights() == [1: 1, 2: 1, 3: 1, 9: 0])
    _ = balancer.find(1, healthy: false)
    #expect(balancer.weights() == [2: 1, 3: 1, 9: 0])
    #expect(balancer.find(2, healthy: false).last == .quorumLost(weight: 1, of: 2, sorryServer: server(9)))
    // What the third has begun it finishes.
    #expect(balancer.weights() == [3: 0, 9: 1])
    #expect(balancer.find(2, healthy: true) == [.serverUp(server(2))])
    #expect(balancer.isSorry && balancer.weights() == [2: 0, 3: 0, 9: 1])
    #expect(balancer.find(1, healthy: true).last == .quorumRegained(weight: 3, of: 2))
    #expect(balancer.weights() == [1: 1, 2: 1, 3: 1, 9: 0])
  }

  @Test func `a client that comes back to its server does not stay with the sorry one`() {
    let balancer = service(1) {
      $0.persistence = .seconds(300)
      $0.sorryServer = server(9)
    }
    #expect(balancer.weights() == [1: 1])
  }

  @Test func `a server that returns gets its share step by step`() {
    var balancer = service(1, 2) { $0.slowStart = .seconds(100) }
    #expect(balancer.weights() == [1: 10, 2: 20])
    _ = balancer.find(2, healthy: false)
    _ = balancer.find(2, healthy: true)
    var (now, weights) = (start, [UInt16]())
    while balancer.isGrowing {
      weights.append(balancer.weights(at: now)[2] ?? 0)
      now = now + .seconds(10)
      #expect(balancer.advance(to: now) == [])
    }
    #expect(weights == [2, 2, 4, 6, 8, 10, 12, 14, 16, 18])
    #expect(balancer.weights(at: now) == [1: 10, 2: 20])
  }

  @Test func `a heavy server grows without being scaled`() {
    var balancer = service(60_000) { $0.slowStart = .seconds(10) }
    _ = balancer.find(1, healthy: false)
    _ = balancer.find(1, healthy: true)
    #expect(balancer.weights() == [1: 6000] && balancer.weights(at: start + .seconds(10)) == [1: 60_000])
  }

  @Test func `a drained server keeps its connections until they have ended`() {
    var balancer = service(1, 1)
    let (first, later) = (server(1).endpoint, start + .seconds(30))
    #expect(balancer.drainServer(first, for: .seconds(600), at: start) == [.drainBegan(server(1), for: .seconds(600))])
    #expect(balancer.weights() == [1: 0, 2: 1])
    // Counted before the kernel knew.
    #expect(balancer.count([first: 0], asked: start, at: later) == [])
    #expect(balancer.count([first: 3], asked: later, at: later) == [])
    #expect(balancer.servers[0].connections == 3)
    #expect(balancer.count([first: 0], asked: later, at: later) == [.becameIdle(server(1), after: .seconds(30))])
    #expect(balancer.count([first: 0], asked: later, at: later) == [])
    #expect(!balancer.isDraining)
    let end = start + .seconds(600)
    #expect(balancer.advance(to: later) == [])
    #expect(balancer.advance(to: end) == [.resumed(server(1))])
    #expect(balancer.weights() == [1: 1, 2: 1])
  }

  @Test func `an operator can end a drain, and drain the last server`() {
    var balancer = service(1)
    let first = server(1).endpoint
    #expect(balancer.drainServer(first, for: nil, at: start).count == 2)
    #expect(balancer.weights() == [1: 0] && balancer.isDraining)
    #expect(balancer.drainServer(first, for: .seconds(1), at: start) == [])
    #expect(balancer.servers[0].drain?.until == start + .seconds(1))
    #expect(balancer.resume(of: first, at: start) == [.resumed(server(1)), .quorumRegained(weight: 1, of: 1)])
    #expect(balancer.resume(of: first, at: start) == [])
  }

  @Test func `a new configuration leaves what has not changed as it is`() {
    var balancer = service(1, 1, 1)
    _ = balancer.find(1, healthy: false)
    _ = balancer.drainServer(server(2).endpoint, for: nil, at: start)
    var new = balancer.specification
    new.scheduler = .rr
    new.servers.removeLast()
    new.servers[0].probe?.interval = .seconds(5)
    new.servers.append(ServerSpecification(server(4), probe: probe))
    #expect(balancer.reconfigure(new, at: start) == [])
    #expect(balancer.weights() == [2: 0, 4: 1] && balancer.services(at: start).first?.scheduler == .rr)
    // Without a probe nothing is against it.
    new.servers[0].probe = nil
    _ = balancer.reconfigure(new, at: start)
    #expect(balancer.weights() == [1: 1, 2: 0, 4: 1])
  }

  @Test func `only news is worth a look`() {
    var balancer = service(1)
    let (first, passed) = (server(1).endpoint, ProbeResult(outcome: .passed(.milliseconds(1))))
    #expect(!balancer.isConfirmed(by: passed, of: first))
    _ = balancer.record(passed, of: first, at: start)
    #expect(balancer.isConfirmed(by: passed, of: first))
    #expect(!balancer.isConfirmed(by: ProbeResult(outcome: .refused), of: first))
    #expect(balancer.record(passed, of: server(7).endpoint, at: start) == [])
  }
}
