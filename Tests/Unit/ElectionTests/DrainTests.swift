// The election's part in a drain: when it begins, who forwards to whom, and what ends it.

import Base
import Election
import Health
import Heartbeats
import Settings
import Simulation
import Testing

extension SmallCluster {
  /// Nodes with `drain: 3s`, of which the first is master.
  fileprivate static func make(nodes: Int = 2, _ change: (inout Plan) -> Void = { _ in }) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.preempt) = (nodes, false)
    plan.rideThrough = .zero
    change(&plan)
    var cluster = try SmallCluster(plan) { ($0.delivery, $0.safety) = (.link(.init(drain: .seconds(3))), .available) }
    if plan.hasProbes {
      for host in cluster.hosts.indices {
        for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.milliseconds(1))) }
      }
      cluster.run(for: .seconds(1))
    }
    try #require(cluster.masters == [0])
    cluster.forgetEffects()
    return cluster
  }

  fileprivate mutating func move(from host: Int, to successor: String) {
    tell(host, .handover(request: 1, group: Self.group, to: successor))
    run(for: .milliseconds(50))
  }

  fileprivate var chains: [[String]] { hosts.indices.map { status(of: $0)?.forwardsTo ?? [] } }
}

extension SmallCluster.Host {
  fileprivate var ends: [DrainEnd] {
    events.compactMap { if case .group(_, .drainEnded(let end, _, _, _, _)) = $0 { end } else { nil } }
  }

  fileprivate var skips: [String] {
    events.compactMap { if case .group(_, .drainSkipped(let cause, _)) = $0 { cause } else { nil } }
  }

  fileprivate var notified: [Hook] {
    effects.compactMap { if case .notifyHook(_, let transition) = $0 { transition.hook } else { nil } }
  }
}

@Suite("A drain")
struct DrainTests {
  @Test func `opens the gate for a virtual MAC before it adds the VIPs`() throws {
    var plan = Plan()
    (plan.nodes, plan.preempt) = (2, false)
    var cluster = try SmallCluster(plan) { $0.delivery = .link(.init(virtualMAC: .router(51), drain: .seconds(3))) }
    cluster.forgetEffects()
    cluster.move(from: 0, to: "b")
    let effects = cluster[1].did("beginLease", "openGate", "addAddresses")
    #expect(effects == ["beginLease", "openGate", "addAddresses", "openGate"])
  }

  @Test func `keeps the VIPs under the lease until the last connection has ended`() throws {
    var cluster: SmallCluster = try .make()
    cluster.move(from: 0, to: "b")
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1] && cluster[0].group.isDraining && cluster[0].node.lease.isRunning)
    #expect(cluster[0].did("drainGate", "closeGate", "removeAddresses") == ["drainGate"])
    #expect(cluster[1].did("forward", "addAddresses") == ["forward", "addAddresses"])
    let forwarding: Forwarding? = cluster[1].effects.lazy.compactMap { (effect: Effect) -> Forwarding? in
      if case .forward(_, _, let forwarding) = effect { forwarding } else { nil }
    }.first
    #expect(forwarding?.macs(on: "eth0") == [SmallCluster.mac(of: 0)] && forwarding?.isFresh == true)
    #expect(cluster.status(of: 1)?.records[0]?.drain?.connections == 5)

    cluster[0].connections = 0
    cluster.run(for: .milliseconds(200))
    #expect(
      cluster[0].events.contains { if case .group(_, .drainEnded(.finished, 5, 0, _, _)) = $0 { true } else { false } }
    )
    #expect(cluster[0].did("closeGate", "removeAddresses") == ["closeGate", "removeAddresses"])
    #expect(cluster.status(of: 0)?.drain == nil && !cluster[0].node.lease.isRunning)
    #expect(cluster[1].did("stopForwarding").count == 1)
    #expect(cluster.status(of: 0)?.records[0]?.drainLoss == nil)
  }

  @Test func `by default ends when a drill begins`() throws {
    var link = Delivery.Link()
    link.defaultDrain = .on
    var cluster = try SmallCluster(Plan()) { $0.delivery = .link(link) }
    for isOn in [true, false] {
      cluster.tell(0, .maintenance(on: isOn, until: nil))
      cluster.run(for: .seconds(1))
    }
    #expect(cluster.masters == [0] && cluster[0].ends.isEmpty && cluster[1].group.isDraining)
    cluster.tell(1, .drill(until: cluster.now + .seconds(60)))
    #expect(cluster[1].ends == [.aborted("a drill is running")])
  }

  @Test func `without connections waits for those that are on their way`() throws {
    var cluster: SmallCluster = try .make()
    cluster[0].connections = 0
    cluster.move(from: 0, to: "b")
    cluster.run(for: .milliseconds(200))
    #expect(cluster[0].group.isDraining)
    cluster.run(for: .milliseconds(200))
    #expect(cluster[0].ends == [.finished])
  }

  @Test(arguments: [5, nil] as [Int?])
  func `ends at its deadline, and only then notifies the hook`(connections: Int?) throws {
    var cluster: SmallCluster = try .make { $0.hasHooks = true }
    cluster[0].connections = connections
    cluster.move(from: 0, to: "b")
    cluster.run(for: .milliseconds(2900))
    #expect(cluster[0].group.isDraining && cluster[0].notified.isEmpty)
    cluster.run(for: .milliseconds(100))
    #expect(cluster[0].ends == [.deadline] && cluster[0].notified == [.backup])
  }

  @Test func `lets the successor check its path from the offer on`() throws {
    var cluster: SmallCluster = try .make()
    cluster.move(from: 0, to: "b")
    #expect(cluster[0].did("answerTransitProbes", "drainAddresses") == ["answerTransitProbes", "drainAddresses"])
    #expect(cluster[1].did("answerTransitProbes").isEmpty)
  }

  @Test func `is skipped with a reason where the successor cannot forward`() throws {
    let faults: [(change: (inout SmallCluster.Host) -> Void, words: String)] = [
      ({ $0.forwardingFailure = "no answer" }, "b cannot forward to a: no answer"),
      ({ $0.answersForwarding = false }, "the kernel has not answered within 1 s"),
    ]
    for fault in faults {
      var cluster: SmallCluster = try .make()
      fault.change(&cluster[1])
      cluster.move(from: 0, to: "b")
      cluster.run(for: .milliseconds(1100))
      #expect(cluster.masters == [1] && cluster.chains == [[], []])
      #expect(cluster[0].did("drainGate", "removeAddresses") == ["removeAddresses"])
      #expect(cluster[0].skips.map { $0.hasSuffix(fault.words) } == [true])
    }
  }

  @Test(arguments: [true, false])
  func `reports for a while what the deadline has reset, and to peers after a manual handover`(isManual: Bool) throws {
    var cluster: SmallCluster = try .make()
    if isManual { cluster.move(from: 0, to: "b") } else { cluster.tell(0, .maintenance(on: true, until: nil)) }
    #expect(cluster.status(of: 0)?.records[0]?.drainLoss == nil)
    cluster.run(for: .seconds(4))
    let loss = DrainLoss(connections: 5, cause: DrainCause("the drain time is over"))
    #expect(cluster.status(of: 0)?.records[0]?.drainLoss == loss)
    #expect(cluster.status(of: 1)?.records[0]?.drainLoss == (isManual ? loss : nil))
    cluster.run(for: .seconds(5))
    #expect([0, 1].allSatisfy { cluster.status(of: $0)?.records[0]?.drainLoss == nil })
  }

  @Test func `does not follow a failed probe, and ends with one`() throws {
    var unhealthy: SmallCluster = try .make { $0.hasProbes = true }
    unhealthy.probe("http", on: 0, .refused)
    #expect(unhealthy.masters == [1] && unhealthy[0].did("drainGate").isEmpty && unhealthy[0].skips.isEmpty)

    var cluster: SmallCluster = try .make { $0.hasProbes = true }
    cluster.tell(0, .leave)
    #expect(cluster[0].group.isDraining)
    cluster.probe("http", on: 0, .refused)
    #expect(cluster[0].ends.count == 1 && cluster[0].node.hasLeft)
  }

  @Test func `ends when the forwarding, the lease, a VIP or the setting is lost`() throws {
    let settings: ClusterSettings = try SmallCluster.make()[0].node.settings
    var without: ClusterSettings = settings
    without.groups[0].delivery = .link(.init())
    var renamed: ClusterSettings = settings
    renamed.groups[0].name = "other"
    let losses: [(host: Int, input: Input)] = [
      (1, .forwardingLost(group: SmallCluster.group, cause: "full")), (0, .leaseLost(.expired)),
      (0, .addressesLost(group: SmallCluster.group, settings.groups[0].virtualAddresses)),
      (0, .reconfigure(without)), (0, .reconfigure(renamed)),
    ]
    for loss in losses {
      var cluster: SmallCluster = try .make()
      cluster.move(from: 0, to: "b")
      cluster.tell(loss.host, loss.input)
      cluster.run(for: .milliseconds(200))
      #expect(cluster[0].ends.count == 1 && cluster[0].did("removeAddresses").count == 1, "\(loss.input)")
      #expect(cluster.masters == [1] && cluster.chains == [[], []], "\(loss.input)")
    }
  }

  @Test func `is not forwarded to once its node is dead`() throws {
    var cluster: SmallCluster = try .make()
    cluster.move(from: 0, to: "b")
    cluster[0].isDown = true
    cluster.run(for: .milliseconds(500))
    #expect(cluster[1].did("stopForwarding").count == 1)
  }

  // MARK: Stopping

  @Test func `holds up a stop until a second request`() throws {
    var cluster: SmallCluster = try .make { $0.hasHooks = true }
    cluster.tell(0, .leave)
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [1] && cluster[0].group.isDraining && !cluster[0].node.hasLeft)
    cluster.tell(0, .leaveNow)
    #expect(cluster[0].node.hasLeft && cluster[0].did("removeAddresses").count == 1)
    #expect(cluster[0].notified == [.fault])
  }

  @Test func `lets a stopping node serve until the deadline if the successor dies`() throws {
    var cluster: SmallCluster = try .make()
    cluster.tell(0, .leave)
    cluster[1].isDown = true
    cluster.run(for: .milliseconds(2900))
    #expect(cluster.masters == [0] && cluster[0].did("closeGate", "removeAddresses").isEmpty)
    cluster.run(for: .milliseconds(200))
    #expect(cluster[0].node.hasLeft)
  }

  @Test func `goes on with another successor, and no longer for that`() throws {
    var cluster: SmallCluster = try .make(nodes: 3)
    cluster.tell(0, .leave)
    cluster.run(for: .seconds(1))
    cluster[1].isDown = true
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [2] && cluster[0].group.isDraining && cluster.chains[2] == ["a"])
    cluster.run(for: .milliseconds(1100))
    #expect(cluster[0].ends == [.takenBack, .deadline] && cluster[0].node.hasLeft)
  }

  // MARK: Taking back

  @Test func `goes before a better node when the master dies`() throws {
    var cluster: SmallCluster = try .make(nodes: 3) { $0.hasHooks = true }
    cluster[0].connections = 0
    cluster.move(from: 0, to: "c")
    cluster.run(for: .milliseconds(500))
    cluster.move(from: 2, to: "b")
    cluster.forgetEffects()
    cluster[1].isDown = true
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [2] && cluster[0].did("addAddresses").isEmpty)
    #expect(cluster[2].ends == [.takenBack] && cluster[2].notified == [.master])
  }

  @Test func `in maintenance takes the group from a successor that falls ill`() throws {
    var cluster: SmallCluster = try .make { $0.hasProbes = true }
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.probe("http", on: 1, .refused)
    cluster.run(for: .milliseconds(200))
    #expect(cluster.masters == [0] && cluster[0].ends == [.takenBack])
  }

  // MARK: Further moves

  @Test func `ends with a move back, which drains too`() throws {
    var cluster: SmallCluster = try .make()
    cluster.move(from: 0, to: "b")
    cluster.move(from: 1, to: "a")
    #expect(cluster.masters == [0] && cluster[0].ends == [.takenBack] && cluster[1].group.isDraining)
    #expect(cluster.chains == [["b"], ["a"]] && cluster[0].did("removeAddresses").isEmpty)
    cluster[1].connections = 0
    cluster.run(for: .milliseconds(500))
    #expect(cluster[1].ends == [.finished] && cluster.chains == [[], []])
  }

  @Test func `forms a chain, whose middle waits for its end`() throws {
    var cluster: SmallCluster = try .make(nodes: 3)
    cluster[1].connections = 0
    cluster.move(from: 0, to: "b")
    cluster.move(from: 1, to: "c")
    cluster.run(for: .seconds(1))
    #expect(cluster.chains == [[], ["a"], ["b", "a"]] && cluster[1].group.isDraining)
    cluster[0].connections = 0
    cluster.run(for: .milliseconds(200))
    #expect(cluster[0].ends == [.finished] && cluster[1].ends == [.finished] && cluster.chains == [[], [], []])
  }

  @Test func `reaches every node after a move back into the chain`() throws {
    for (target, chains) in [("a", [["c", "b"], ["a"], ["a", "b"]]), ("b", [[], ["c", "a"], ["b", "a"]])] {
      var cluster: SmallCluster = try .make(nodes: 3)
      cluster.move(from: 0, to: "b")
      cluster.move(from: 1, to: "c")
      cluster.move(from: 2, to: target)
      #expect(cluster.chains == chains)
      #expect(cluster.hosts.flatMap(\.ends) == [.takenBack])
    }
  }
}
