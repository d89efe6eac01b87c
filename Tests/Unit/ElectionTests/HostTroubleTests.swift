// A full disk or a missing router chooses among hosts, and a shared failure hides no crash.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

@Suite struct HostTroubleTests {
  enum Trouble: CaseIterable {
    case disk, gateway, interface

    var kind: ProbeSpecification.Kind {
      switch self {
      case .disk: .watch(.disk(DiskWatch(path: "/var/log", free: .percent(10), isWritable: true)))
      case .gateway: .watch(.gateway(GatewayWatch(targets: [], atLeast: 1, method: nil, interface: nil)))
      case .interface: .watch(.interface(InterfaceWatch(name: "eth1", debounce: .zero)))
      }
    }

    var failure: ProbeOutcome { self == .disk ? .lacksSpace("/var/log is 95 % full") : .unmet("no answer") }
  }

  private static let readOnly = ProbeOutcome.unmet("/var/log is mounted read-only")

  /// A healthy cluster whose first node is master. `load` checks the host.
  private func start(
    _ trouble: Trouble,
    promotes: Bool = false,
    plan: Plan = Plan(),
    _ change: (inout GroupSettings) -> Void = { _ in }
  ) throws -> SmallCluster {
    var plan = plan
    (plan.hasProbes, plan.hasHooks) = (true, promotes)
    var cluster = try SmallCluster(plan) { group in
      group.probes[1].kind = trouble.kind
      group.probes[1].consequence = .ineligible
      change(&group)
    }
    for host in cluster.hosts.indices {
      if plan.isRouted { cluster.tell(host, .bgpSessions([.v4])) }
      for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.zero)) }
    }
    cluster.run(for: .seconds(2))
    try #require(cluster.masters.first == 0)
    return cluster
  }

  @Test(arguments: Trouble.allCases)
  func `a troubled master hands over to a healthy node, which keeps the group when the trouble reaches it`(
    trouble: Trouble
  ) throws {
    var cluster = try start(trouble)
    cluster.find(trouble.failure, on: 0)
    #expect(cluster.masters == [1])
    cluster.run(for: .seconds(60))
    cluster.find(trouble.failure, on: 1)
    #expect(cluster.masters == [1])
    cluster.find(.passed(.zero), on: 0)
    #expect(cluster.masters == [0])
  }

  @Test(arguments: ["dies", "stops", "crashes"], [false, true])
  func `a standby that lacks space replaces the master unless it may be promoted`(end: String, promotes: Bool) throws {
    var cluster = try start(.disk, promotes: promotes)
    cluster.find(Trouble.disk.failure, on: 1)
    #expect(cluster.masters == [0])
    #expect(cluster.status(of: 1)?.excuses["load"]?.cause == (promotes ? nil : .lastResort))
    switch end {
    case "dies": cluster.powerOff(0)
    case "stops": cluster.stop(0)
    default: cluster.find(.refused, by: "http", on: 0)
    }
    #expect(cluster.masters.contains(1) == !promotes)
    #expect(cluster.masters.count <= 1)
  }

  @Test(arguments: [HostTroubleTests.readOnly, .timeout(.answer)])
  func `a standby with a broken file system stays barred`(outcome: ProbeOutcome) throws {
    var cluster = try start(.disk)
    cluster.find(outcome, on: 1)
    cluster.powerOff(0)
    #expect(cluster.masters == [])
  }

  @Test func `a lone master keeps the group while its disk only lacks space`() throws {
    var cluster = try start(.disk, promotes: true)
    cluster.powerOff(1)
    cluster.find(Trouble.disk.failure, on: 0)
    cluster.probe("load", on: 0, .timeout(.answer))
    #expect(cluster.masters == [0])
    cluster.run(for: .seconds(5))
    cluster.find(Self.readOnly, on: 0)
    #expect(cluster.masters == [])
  }

  @Test func `a read-only master hands over to a node that lacks space`() throws {
    var cluster = try start(.disk)
    cluster.find(Trouble.disk.failure, on: 1)
    cluster.run(for: .seconds(60))
    cluster.find(Self.readOnly, on: 0)
    #expect(cluster.masters == [1])
  }

  @Test func `when-all-fail: drop excuses nothing`() throws {
    var cluster = try start(.disk) { group in group.whenAllFail = .drop }
    for host in [1, 0] { cluster.find(Trouble.disk.failure, on: host) }
    #expect(cluster.masters == [])
  }

  @Test(arguments: [Trouble.gateway, .interface], [true, false])
  func `a lone master keeps the group without its network only if the standby has stopped`(
    trouble: Trouble,
    hasStopped: Bool
  ) throws {
    var cluster = try start(trouble)
    if hasStopped { cluster.stop(1) } else { cluster.powerOff(1) }
    cluster.find(trouble.failure, on: 0)
    #expect(cluster.masters == (hasStopped ? [0] : []))
  }

  @Test(arguments: [true, false])
  func `a standby without its router is promoted only if the master was heard to lack it too`(isCommon: Bool) throws {
    var cluster = try start(.gateway, promotes: true)
    cluster.find(Trouble.gateway.failure, on: 1)
    cluster.run(for: .seconds(60))
    if isCommon { cluster.find(Trouble.gateway.failure, on: 0) }
    cluster.powerOff(0)
    #expect(cluster.masters == (isCommon ? [1] : []))
  }

  @Test func `a node that boots isolated takes nothing`() throws {
    var cluster = try start(.gateway)
    cluster.find(Trouble.gateway.failure, on: 1, 0)
    cluster[0].isCut = true
    cluster.boot(0)
    #expect(cluster.masters == [1])
  }

  @Test func `a last resort lets go when its router shows that it is cut off`() throws {
    var cluster = try start(.disk) { group in
      group.probes[0].kind = Trouble.gateway.kind
    }
    cluster.find(Trouble.disk.failure, on: 1)
    cluster[1].isCut = true
    cluster.run(for: .seconds(2))
    try #require(cluster.masters == [0, 1])
    cluster.find(Trouble.gateway.failure, by: "http", on: 1)
    #expect(cluster.masters == [0])
  }

  @Test(arguments: Trouble.allCases)
  func `the last master resumes despite its hooks once it has heard all others`(trouble: Trouble) throws {
    var cluster = try start(trouble, promotes: true)
    cluster.find(trouble.failure, on: 1, 0)
    cluster.powerOff(0, 1)
    cluster.boot(0)
    #expect(cluster.masters == [])
    cluster.boot(1)
    #expect(cluster.masters == [0])
  }

  @Test func `a former master with a full disk is not promoted after another has served`() throws {
    var cluster = try start(.disk, promotes: true)
    cluster.find(Trouble.disk.failure, on: 0)
    try #require(cluster.masters == [1])
    cluster.powerOff(1)
    #expect(cluster.masters == [])
  }

  @Test(arguments: [false, true])
  func `one of two last resorts takes over, and a healthy node goes before them`(hasQuorum: Bool) throws {
    var plan = Plan()
    (plan.nodes, plan.hasQuorum) = (3, hasQuorum)
    var cluster = try start(.disk, plan: plan)
    cluster.run(for: .seconds(5))
    cluster.find(Trouble.disk.failure, on: 1, 2)
    cluster.powerOff(0)
    #expect(cluster.masters == [1])
    cluster.find(.passed(.zero), on: 2)
    #expect(cluster.masters == [2])
  }

  @Test func `a healthy master gets the group back from a last resort after a hiccup`() throws {
    var cluster = try start(.disk)
    cluster.find(Trouble.disk.failure, on: 1)
    cluster.stall(0, for: .seconds(1))
    #expect(cluster[1].did("addAddresses").count == 1)
    #expect(cluster.masters == [0])
  }

  @Test func `the operator moves no group from a healthy master to a last resort`() throws {
    var cluster = try start(.disk)
    cluster.find(Trouble.disk.failure, on: 1)
    for host in [0, 1] { _ = cluster.handover(on: host, to: "b") }
    #expect(cluster.masters == [0])
  }

  @Test func `a last resort in handover-only waits for the operator`() throws {
    var plan = Plan()
    plan.manual = [1]
    var cluster = try start(.disk, plan: plan)
    cluster.find(Trouble.disk.failure, on: 1)
    cluster.powerOff(0)
    #expect(cluster.masters == [])
    _ = cluster.handover(on: 1, to: "b")
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [true, false])
  func `an anycast node that lacks space serves when no healthy one does`(dies: Bool) throws {
    var plan = Plan()
    (plan.isRouted, plan.isAnycast) = (true, true)
    var cluster = try start(.disk, plan: plan) { $0.whenAllFail = .keep }
    cluster.find(Trouble.disk.failure, on: 1)
    try #require(cluster.masters == [0])
    if dies { cluster.powerOff(0) } else { cluster.find(.refused, by: "http", on: 0) }
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [ProbeOutcome.wrongStatus(503), .refused, .timeout(.connecting)])
  func `a crash during a shared failure moves the group to a service that still answers`(standby: ProbeOutcome) throws {
    var cluster = try start(.disk)
    cluster.find(.wrongStatus(503), by: "http", on: 1, 0)
    try #require(cluster.masters == [0])
    // The standby learns of its own change only when the master asks it to probe again.
    cluster[1].services["http"] = standby
    cluster.find(.refused, by: "http", on: 0)
    #expect(cluster.masters == (standby == .wrongStatus(503) ? [1] : [0]))
  }

  @Test func `a restart within debounce moves nothing during a shared failure`() throws {
    var cluster = try start(.disk) { group in group.probes[0].verdictDebounce = .seconds(5) }
    cluster.find(.wrongStatus(503), by: "http", on: 1, 0)
    cluster.find(.refused, by: "http", on: 0)
    #expect(cluster.masters == [0])
    cluster.run(for: .seconds(3))
    cluster.find(.refused, by: "http", on: 0)
    #expect(cluster.masters == [1])
  }
}

extension SmallCluster {
  /// Gives a probe of some hosts a new result, and lets the cluster settle.
  fileprivate mutating func find(_ outcome: ProbeOutcome, by name: String = "load", on hosts: Int...) {
    for host in hosts { probe(name, on: host, outcome) }
    run(for: .seconds(3))
  }

  fileprivate mutating func powerOff(_ hosts: Int...) {
    for host in hosts { self[host].isDown = true }
    run(for: .seconds(5))
  }

  fileprivate mutating func stop(_ host: Int) {
    tell(host, .leave)
    run(for: .seconds(1))
    powerOff(host)
  }

  /// Starts a host anew, whose probes find what they found before.
  fileprivate mutating func boot(_ host: Int) {
    self[host].isDown = false
    restart(host, wasKilled: false)
    for (name, outcome) in self[host].services { probe(name, on: host, outcome) }
    run(for: .seconds(5))
  }
}
