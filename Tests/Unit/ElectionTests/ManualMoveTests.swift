// Nodes that get a group only by a manual handover: what they wait for, who is told, and what the operator is answered.

import Election
import Settings
import Simulation
import Testing

extension SmallCluster {
  /// A cluster in which these nodes need the operator.
  fileprivate static func manual(_ hosts: Int..., change: (inout Plan) -> Void = { _ in }) throws -> SmallCluster {
    var plan = Plan()
    plan.manual = hosts
    change(&plan)
    return try SmallCluster(plan) { _ in }
  }

  /// Two sites and a witness.
  fileprivate static func sites() throws -> SmallCluster {
    try manual(1) { ($0.nodes, $0.hasQuorum, $0.hasWitness) = (3, true, true) }
  }

  fileprivate mutating func lose(_ host: Int, for span: Duration = .milliseconds(1500)) {
    self[host].isDown = true
    run(for: span)
  }

  /// Starts another agent, which remembers its term and the list in force.
  fileprivate mutating func restart(_ host: Int, listing nodes: Set<String>? = nil) {
    var memory = Node.Memory(terms: [Self.group: self[host].group.terms.current])
    for case .keepHandoverOnly(let group, let record) in self[host].effects {
      memory.handoverOnly[group] = record
    }
    var settings = self[host].node.settings
    if let nodes { settings.groups[0].handoverOnly = nodes }
    self[host] = Host(node: Node(settings: settings, bootID: self[host].node.bootID + 99, memory: memory, at: now))
    tell(host, .start)
    run(for: .seconds(2))
  }

  fileprivate mutating func reload(_ hosts: Int..., listing nodes: Set<String>) {
    for host in hosts {
      var settings = self[host].node.settings
      settings.groups[0].handoverOnly = nodes
      tell(host, .reconfigure(settings))
    }
    run(for: .milliseconds(300))
  }

  /// The first site is down with its old file, and the second serves with a new one.
  fileprivate static func moved() throws -> SmallCluster {
    var cluster: SmallCluster = try .sites()
    cluster.lose(0)
    #expect(cluster.handover(on: 1) == .done(master: "b"))
    cluster.reload(1, listing: ["a"])
    cluster.run(for: .seconds(4))
    return cluster
  }

  fileprivate func pending(on host: Int) -> PendingMove? { status(of: host)?.pendingMove }
}

extension HandoverAnswer {
  fileprivate var refusal: String { if case .refused(let text) = self { text } else { "" } }
}

@Suite("Differing handover-only lists")
struct ManualListTests {
  @Test func `the old site gets neither offers nor votes until the operator asks`() throws {
    var cluster: SmallCluster = try .moved()
    cluster.restart(0)
    cluster.tell(1, .maintenance(on: true, until: nil))
    let status = try #require(cluster.status(of: 1)?.handoverOnly)
    #expect(cluster.masters == [1] && status.nodes == ["a"])
    #expect(status.differing == ["a", "c"])
    cluster.lose(1, for: .seconds(8))
    #expect(cluster.masters == [] && cluster.pending(on: 2) == PendingMove(node: "a", cause: .noMaster))
    _ = cluster.handover(on: 2, to: "a")
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [0])
  }

  @Test func `a restarted witness tells the old site of a master that it never heard`() throws {
    var cluster: SmallCluster = try .moved()
    cluster.lose(1)
    cluster.restart(2)
    cluster.restart(0)
    #expect(cluster.masters == [] && cluster.pending(on: 0)?.node == "a")
  }

  @Test func `a list that the master has removed binds nobody`() throws {
    var cluster: SmallCluster = try .manual(1)
    cluster.reload(0, listing: [])
    cluster.lose(0)
    #expect(cluster.masters == [1])
  }

  @Test func `without a master an edit counts once all live nodes have it`() throws {
    var cluster: SmallCluster = try .sites()
    cluster.lose(0, for: .seconds(8))
    cluster.reload(1, listing: ["a"])
    #expect(cluster.masters == [])
    cluster.reload(2, listing: ["a"])
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [0, 1])
  func `an edit while all agents are stopped counts`(first: Int) throws {
    var cluster: SmallCluster = try .manual(1)
    cluster[1 - first].isDown = true
    cluster.restart(first, listing: ["a"])
    #expect(cluster.masters == (first == 1 ? [1] : []))
  }

  @Test func `a successor with the old file keeps the list until all files agree`() throws {
    var cluster: SmallCluster = try .manual(1, 2) { ($0.nodes, $0.preempt) = (3, false) }
    #expect(cluster.handover(on: 1) == .done(master: "b"))
    cluster.reload(1, listing: ["a"])
    cluster.lose(1)
    #expect(cluster.masters == [2] && cluster.status(of: 0)?.handoverOnly?.nodes == ["a"])
    cluster.restart(1, listing: ["b", "c"])
    #expect(cluster.status(of: 0)?.handoverOnly?.nodes == ["b", "c"])
  }
}

@Suite("Manual moves")
struct ManualMoveTests {
  @Test func `wait with a warning after the master has died, until the operator asks`() throws {
    var cluster: SmallCluster = try .manual(1)
    #expect(cluster.pending(on: 1) == nil && cluster.status(of: 1)?.hindrance == .awaitsOperator)
    cluster.lose(0)
    let move = PendingMove(node: "b", cause: .noMaster)
    #expect(cluster.masters == [] && cluster.pending(on: 1) == move)
    #expect(cluster.handover(on: 1) == .done(master: "b"))
    let told: [Event] = cluster[1].events.filter { if case .group(_, .movePending) = $0 { true } else { false } }
    #expect(told == [.group("web", .movePending(move)), .group("web", .movePending(nil))])
  }

  @Test func `hold up no other node`() throws {
    var cluster: SmallCluster = try .manual(1) { $0.nodes = 3 }
    cluster.lose(0, for: .milliseconds(250))
    #expect(cluster.masters == [2])
  }

  @Test(arguments: [(0, nil), (0, "b"), (1, nil), (2, "b")] as [(Int, String?)])
  func `can be asked for on any node`(host: Int, target: String?) throws {
    var cluster: SmallCluster = try .sites()
    #expect(cluster.handover(on: host, to: target) == .done(master: "b"))
    #expect(cluster.masters == [1])
  }

  @Test func `can be asked for on the witness when there is no master`() throws {
    var cluster: SmallCluster = try .sites()
    cluster.lose(0, for: .seconds(8))
    #expect([1, 2].map { cluster.pending(on: $0)?.cause } == [.noMaster, .noMaster])
    #expect(cluster.handover(on: 2)?.refusal.contains("`baton handover web --to b`") == true)
    #expect(cluster.handover(on: 2, to: "b") == .done(master: "b"))
  }

  @Test func `need a majority`() throws {
    var cluster: SmallCluster = try .sites()
    cluster[2].isDown = true
    cluster.lose(0, for: .seconds(6))
    #expect(cluster.handover(on: 1)?.refusal.contains("no majority") == true)
    #expect(cluster.masters == [] && cluster.pending(on: 1) == nil)
  }

  @Test func `leave the group with a master that is unhealthy or in maintenance`() throws {
    var cluster: SmallCluster = try .manual(1)
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .milliseconds(1500))
    #expect(cluster.masters == [0] && [0, 1].map { cluster.pending(on: $0)?.cause } == [.masterUnfit, .masterUnfit])
    cluster.tell(0, .maintenance(on: false, until: nil))
    #expect(cluster.pending(on: 0) == nil && cluster.pending(on: 1) == nil)
  }

  @Test func `are refused for a node that is ineligible anyway`() throws {
    var cluster: SmallCluster = try .manual(1)
    cluster.lose(0)
    cluster.tell(1, .maintenance(on: true, until: nil))
    #expect(cluster.handover(on: 1) == .refused("b is not eligible for web: the node is in maintenance"))
  }

  @Test func `include a failback`() throws {
    var cluster: SmallCluster = try .manual(0)
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1] && cluster.pending(on: 1) == PendingMove(node: "a", cause: .failback))
  }

  @Test func `are not needed to resume after a lost lease`() throws {
    var cluster: SmallCluster = try .manual(1)
    cluster.lose(0)
    #expect(cluster.handover(on: 1) == .done(master: "b"))
    cluster.tell(1, .leaseLost(.expired))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1] && cluster[1].group.terms.current == 3)
  }

  @Test func `are needed after a restart unless a peer knows that nobody else was master`() throws {
    var sites: SmallCluster = try .sites()
    sites.lose(0)
    #expect(sites.handover(on: 1) == .done(master: "b"))
    sites.restart(1)
    #expect(sites.masters == [1])

    var pair: SmallCluster = try .manual(1)
    pair.lose(0)
    #expect(pair.handover(on: 1) == .done(master: "b"))
    pair.restart(1)
    #expect(pair.masters == [] && pair.pending(on: 1)?.cause == .noMaster)
  }

  @Test func `are needed again once another node has been master`() throws {
    var cluster: SmallCluster = try .manual(1)
    #expect(cluster.handover(on: 0) == .done(master: "b") && cluster.handover(on: 1) == .done(master: "a"))
    // By then the successor has not failed the handover.
    cluster.run(for: .seconds(3))
    cluster.lose(0)
    #expect(cluster.masters == [])
  }
}
