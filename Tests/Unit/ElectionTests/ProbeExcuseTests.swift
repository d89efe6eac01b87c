// Which failures of a probe do not move the group, and for how long.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

/// A healthy pair with the required probes `http` and `load`, whose first node has just become master.
private func pair(_ change: (inout GroupSettings) -> Void = { _ in }) throws -> SmallCluster {
  var plan = Plan()
  plan.hasProbes = true
  plan.interval = .seconds(1)
  var cluster = try SmallCluster(plan) { group in
    group.probes[1].consequence = .ineligible
    for index in group.probes.indices { group.probes[index].holdDown = nil }
    change(&group)
  }
  for host in [0, 1] { for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.zero)) } }
  cluster.run(for: .seconds(3))
  try #require(cluster.masters == [0])
  return cluster
}

extension SmallCluster {
  fileprivate mutating func attempt(on host: Int, _ outcome: ProbeOutcome, isFull: Bool = false) {
    var result = ProbeResult(outcome: outcome)
    result.isFull = isFull
    tell(host, .probe(group: Self.group, name: "http", result: result))
  }

  /// A probe fails on some hosts, before any of them could be asked to take over.
  fileprivate mutating func fail(_ name: String, on failing: Int...) {
    for host in failing { hosts[host].services[name] = .closed }
    for host in failing { probe(name, on: host, .closed) }
    run(for: .milliseconds(100))
  }

  /// The master's service fails, and the standby's recovers.
  fileprivate mutating func overload(_ master: Int) {
    fail("http", on: master)
    probe("http", on: 1 - master, .passed(.zero))
    run(for: .milliseconds(100))
  }

  fileprivate func excuse(on host: Int) -> Excuse.Cause? { status(of: host)?.excuses["http"]?.cause }
}

@Suite struct ProbeExcuseTests {
  // MARK: Stalls

  @Test func `a stall excuses one attempt between two successes, and only one that it overlapped`() throws {
    var cluster = try pair { $0.probes[0].fall = 9 }
    func streakAfterStall(andRest rest: Duration = .zero) -> Int {
      cluster[1].isDown = true
      cluster.run(for: .milliseconds(1500))
      cluster[1].isDown = false
      cluster.run(for: rest)
      cluster.attempt(on: 1, .timeout(.answer))
      return cluster[1].group.health.probes[0].judgement.streak
    }
    #expect(streakAfterStall() == 0)
    #expect(cluster.excuse(on: 1) == .stall)
    #expect(streakAfterStall() == 1)
    #expect(cluster.excuse(on: 1) == nil)
    cluster.attempt(on: 1, .passed(.zero))
    #expect(streakAfterStall(andRest: cluster[1].group.settings.probes[0].timeout * 3 / 2) == 1)
    #expect(streakAfterStall() == 1)
  }

  @Test(arguments: [(ProbeOutcome.timeout(.answer), RiseFall.State.passing), (.wrongStatus(503), .failing)])
  func `a full service recovers from a hang, and not from an error`(failure: ProbeOutcome, state: RiseFall.State) throws
  {
    var cluster = try pair { $0.probes[0].whenFull = .keep }
    cluster.tell(1, .maintenance(on: true, until: nil))
    cluster.probe("http", on: 0, failure)
    for _ in 0..<2 { cluster.attempt(on: 0, .closed, isFull: true) }
    #expect(cluster[0].group.health.probes[0].state == state)
  }

  @Test func `a peer that cannot probe overrules a failure for a minute at most`() throws {
    var cluster = try pair { $0.probes[0].peers = .both }
    func report(_ outcome: ProbeOutcome) {
      cluster.tell(1, .probe(group: SmallCluster.group, name: "http", of: "a", result: ProbeResult(outcome: outcome)))
      cluster.run(for: .seconds(31))
    }
    report(.passed(.zero))
    cluster.fail("http", on: 0)
    report(.notAsked("EMFILE"))
    #expect(cluster.masters == [0])
    report(.notAsked("EMFILE"))
    #expect(cluster.masters == [1])
  }

  // MARK: Failures that follow the VIP

  /// Both nodes have failed as master, and the second waits.
  private func waitingPair(_ change: (inout GroupSettings) -> Void = { _ in }) throws -> SmallCluster {
    var cluster = try pair(change)
    cluster.overload(0)
    try #require(cluster.masters == [1])
    cluster.overload(1)
    return cluster
  }

  @Test(arguments: [(false, [10, 20, 30, 30]), (true, [10, 20, 40])])
  func `each move waits longer, and beyond 30 s only while clients are served`(isFull: Bool, waits: [Int]) throws {
    var cluster = try waitingPair { $0.probes[0].whenFull = .fail }
    var master = 1
    for wait in waits {
      cluster.attempt(on: master, .closed, isFull: isFull)
      cluster.run(for: .seconds(wait - 1))
      #expect(cluster.masters == [master])
      #expect(cluster.excuse(on: master) == .followsVIP)
      cluster.run(for: .seconds(2))
      master = 1 - master
      try #require(cluster.masters == [master])
      cluster.overload(master)
    }
  }

  @Test func `a pass cancels the move, and the failback comes after five healthy minutes`() throws {
    var cluster = try waitingPair()
    cluster.probe("http", on: 1, .passed(.zero))
    cluster.run(for: .seconds(299))
    #expect(cluster.masters == [1])
    #expect(cluster.status(of: 0)?.patterns.map(\.masters) == [2])
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [0])
    #expect(cluster.status(of: 0)?.patterns.isEmpty == true)
  }

  @Test func `a service that passes now and then is not waited for anew each time`() throws {
    var cluster = try waitingPair()
    cluster.run(for: .seconds(6))
    cluster.probe("http", on: 1, .passed(.zero))
    cluster.run(for: .seconds(6))
    cluster.fail("http", on: 1)
    #expect(cluster.masters == [1])
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: ["crash", "another probe", "maintenance", "handover on a", "handover on b", "drop"])
  func `some moves never wait`(cause: String) throws {
    var cluster = try waitingPair { if cause == "drop" { $0.whenAllFail = .drop } }
    switch cause {
    case "crash": cluster.probe("http", on: 1, .refused)
    case "another probe": cluster.fail("load", on: 1)
    case "maintenance": cluster.tell(1, .maintenance(on: true, until: nil))
    case "handover on a": _ = cluster.handover(on: 0)
    case "handover on b": _ = cluster.handover(on: 1)
    default: break
    }
    cluster.run(for: .milliseconds(500))
    #expect(cluster.masters == [0])
  }

  @Test func `a service that has not come up since the hook has not crashed`() throws {
    var cluster = try waitingPair()
    for progress in [HookProgress.began, .succeeded] {
      cluster.tell(1, .hookProgress(group: SmallCluster.group, progress))
    }
    cluster.probe("http", on: 1, .refused)
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [1])
  }

  @Test func `a weight waits too`() throws {
    var cluster = try waitingPair {
      $0.probes[0].consequence = .weight(80)
      $0.preempt = false
    }
    try #require(cluster.masters == [1])
    cluster.run(for: .seconds(8))
    #expect(cluster.masters == [1])
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [0])
  }

  @Test func `a lone master lets go for such a failure only once`() throws {
    var cluster = try pair()
    cluster[1].isDown = true
    for masters in [[], [0]] {
      cluster.probe("http", on: 0, .passed(.zero))
      cluster.run(for: .seconds(4))
      try #require(cluster.masters == [0])
      cluster.fail("http", on: 0)
      #expect(cluster.masters == masters)
    }
  }

  @Test func `a master that had served for long starts no count`() throws {
    var cluster = try pair()
    cluster.run(for: .seconds(31))
    cluster.overload(0)
    cluster.overload(1)
    #expect(cluster.masters == [0])
  }

  /// The first master has failed, and the second is healthy so far.
  private func suspectingPair(connections: Int?) throws -> SmallCluster {
    var cluster = try pair()
    for host in [0, 1] { cluster[host].connections = connections }
    cluster.overload(0)
    try #require(cluster.masters == [1])
    return cluster
  }

  @Test func `without clients or a hook no move waits, and no node counts a pattern`() throws {
    var cluster = try suspectingPair(connections: 0)
    for master in [1, 0, 1] {
      cluster.overload(master)
      #expect(cluster.masters == [1 - master])
      #expect([0, 1].allSatisfy { cluster.status(of: $0)?.patterns.isEmpty == true })
    }
  }

  @Test(arguments: [HookProgress.succeeded, .failed], [false, true])
  func `a hook is evidence only if it has run for this master`(end: HookProgress, isEarlier: Bool) throws {
    var cluster = try pair()
    cluster[1].connections = 0
    func runHook() {
      for progress in [.began, end] { cluster.tell(1, .hookProgress(group: SmallCluster.group, progress)) }
      cluster.run(for: .seconds(4))
    }
    if isEarlier { runHook() }
    cluster.overload(0)
    if !isEarlier { runHook() }
    cluster.overload(1)
    #expect(cluster.masters == [isEarlier ? 0 : 1])
    #expect(cluster.status(of: 0)?.patterns.count == (isEarlier ? 0 : 1))
  }

  @Test func `the wait ends with the last connection`() throws {
    var cluster = try waitingPair()
    cluster.run(for: .seconds(3))
    try #require(cluster.masters == [1])
    cluster[1].connections = 0
    cluster.run(for: .milliseconds(1200))
    #expect(cluster.masters == [0])
  }

  @Test func `an earlier overload delays no move for a failure without clients`() throws {
    var cluster = try waitingPair()
    cluster.probe("http", on: 1, .passed(.zero))
    cluster.run(for: .seconds(60))
    cluster[1].connections = 0
    cluster.overload(1)
    #expect(cluster.masters == [0])
  }

  @Test(arguments: [false, true])
  func `a kernel that cannot tell or does not answer rules out no overload`(answers: Bool) throws {
    var cluster = try suspectingPair(connections: nil)
    cluster[1].answersSearches = answers
    cluster.overload(1)
    cluster.run(for: .seconds(8))
    #expect(cluster.masters == [1])
    cluster.run(for: .seconds(4))
    #expect(cluster.masters == [0])
  }

  @Test func `nobody looks for clients at rest, for a first failure or for a crash`() throws {
    var cluster = try suspectingPair(connections: 5)
    cluster.run(for: .seconds(5))
    cluster.probe("http", on: 1, .refused)
    cluster.probe("http", on: 0, .passed(.zero))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.masters == [0])
    #expect(cluster[0].searches + cluster[1].searches == 0)
  }

  // MARK: Shared failures

  @Test(arguments: [ProbeSpecification.Consequence.ineligible, .weight(80)])
  func `the other probes decide beside a shared failure, which permits no failback`(
    consequence: ProbeSpecification.Consequence
  ) throws {
    var cluster = try pair { $0.probes[0].consequence = consequence }
    cluster.fail("load", on: 0, 1)
    #expect(cluster.masters == [0])
    #expect(cluster.status(of: 1)?.excuses["load"]?.cause == .shared)
    cluster.fail("http", on: 0)
    #expect(cluster.masters == [1])
    cluster.probe("http", on: 0, .passed(.zero))
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [(0, [1]), (20, [])] as [(Int, [Int])], [false, true])
  func `only a failure that began together lets a node take over, also after a restart`(
    trial: (gap: Int, masters: [Int]),
    restarts: Bool
  ) throws {
    var cluster = try pair()
    cluster.fail("load", on: 1)
    cluster.run(for: .seconds(trial.gap))
    cluster.fail("load", on: 0)
    if restarts {
      cluster.restart(1, wasKilled: true)
      cluster.probe("http", on: 1, .passed(.zero))
      cluster.fail("load", on: 1)
    }
    cluster.run(for: .seconds(3))
    cluster[0].isDown = true
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == trial.masters)
  }

  @Test(arguments: [nil, 0, 1] as [Int?], [false, true])
  func `maintenance and the operator move a group beside a shared failure only`(asked: Int?, isShared: Bool) throws {
    var cluster = try pair()
    cluster.fail("load", on: 1)
    cluster.run(for: .seconds(isShared ? 0 : 20))
    cluster.fail("load", on: 0)
    if let asked { _ = cluster.handover(on: asked) } else { cluster.tell(0, .maintenance(on: true, until: nil)) }
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [isShared ? 1 : 0])
  }

  @Test func `a failure is no longer shared once another node has passed`() throws {
    var cluster = try pair()
    cluster.fail("load", on: 0, 1)
    cluster.probe("load", on: 0, .passed(.zero))
    cluster.run(for: .seconds(20))
    cluster.fail("load", on: 0)
    cluster.fail("http", on: 0)
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == [0])
  }
}
