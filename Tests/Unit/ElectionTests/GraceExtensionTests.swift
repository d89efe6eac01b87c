// A hook's grace grows on a node where it has proved too short.

import Base
import Election
import Health
import Settings
import Simulation
import Testing

/// A healthy pair with the required probes `http` and `load`. Its heartbeats are rare, so that hours pass quickly.
private func pair(_ change: (inout GroupSettings) -> Void = { _ in }) throws -> SmallCluster {
  var plan = Plan()
  plan.hasProbes = true
  plan.interval = .seconds(20)
  var cluster = try SmallCluster(plan) { group in
    group.probes[1].consequence = .ineligible
    for index in group.probes.indices { group.probes[index].holdDown = nil }
    change(&group)
  }
  for host in [0, 1] { for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.zero)) } }
  cluster.run(for: .seconds(100))
  try #require(cluster.masters == [0])
  return cluster
}

extension SmallCluster {
  fileprivate mutating func runHook(_ end: HookProgress = .succeeded) {
    for progress in [.began, end] { tell(0, .hookProgress(group: Self.group, progress)) }
  }

  /// Returns for how many seconds a failure on the first node does not count, and lets the service recover.
  ///
  /// - Parameter outage: How many seconds the failure lasts at least.
  fileprivate mutating func grace(of names: [String] = ["http"], outage: Int = 0, isReported: Bool = false) -> Int {
    find(.refused, names, isReported: isReported)
    run(for: .milliseconds(500))
    var seconds = 0
    while self[0].group.health.isEligible, seconds < 1000 {
      run(for: .seconds(1))
      seconds += 1
    }
    run(for: .seconds(max(outage - seconds, 0)))
    find(.passed(.zero), names, isReported: isReported)
    run(for: .seconds(1))
    return seconds
  }

  fileprivate mutating func graceAfterHook(
    _ end: HookProgress = .succeeded,
    of names: [String] = ["http"],
    outage: Int = 0,
    isReported: Bool = false
  ) -> Int {
    runHook(end)
    return grace(of: names, outage: outage, isReported: isReported)
  }

  private mutating func find(_ outcome: ProbeOutcome, _ names: [String], isReported: Bool) {
    for name in names {
      if isReported {
        let input = Input.probe(group: Self.group, name: name, of: "a", result: ProbeResult(outcome: outcome))
        for _ in 0..<2 { tell(1, input) }
      } else {
        probe(name, on: 0, outcome)
      }
    }
  }
}

@Suite struct GraceExtensionTests {
  @Test(arguments: [["http"], ["http", "load"]])
  func `each failure that outlasts its grace doubles the next, up to ten minutes`(probes: [String]) throws {
    var cluster = try pair()
    let graces = (0..<8).map { _ in cluster.graceAfterHook(of: probes, outage: 700) }
    #expect(graces == [3, 30, 60, 120, 240, 480, 600, 3])
  }

  @Test func `a service that recovers whenever its failure counts is waited for once, until it takes longer`() throws {
    var cluster = try pair()
    let graces = [0, 0, 0, 0, 40, 0, 0].map { cluster.graceAfterHook(outage: $0) }
    #expect(graces == [3, 30, 3, 3, 3, 60, 3])
  }

  @Test func `a restart that fits into the grace leaves it as it is`() throws {
    var cluster = try pair()
    _ = cluster.graceAfterHook()
    cluster.runHook()
    cluster.probe("http", on: 0, .refused)
    cluster.run(for: .seconds(20))
    #expect(cluster.status(of: 0)?.excuses["http"] == Excuse(.hook, until: cluster.now + .seconds(10)))
    cluster.probe("http", on: 0, .passed(.zero))
    let next = cluster.graceAfterHook()
    #expect(next == 30)
  }

  @Test func `a failure without a hook neither gets the extension nor causes one`() throws {
    var cluster = try pair()
    var graces: [Int] = []
    for _ in 0..<2 {
      cluster.runHook()
      cluster.run(for: .seconds(4))
      cluster.probe("http", on: 0, .passed(.zero))
      graces.append(cluster.grace())
      graces.append(cluster.graceAfterHook())
    }
    #expect(graces == [0, 3, 0, 30])
  }

  @Test func `a hook that keeps failing gets the extension`() throws {
    var cluster = try pair()
    let graces = (0..<2).map { _ in cluster.graceAfterHook(.failed) }
    #expect(graces == [0, 30])
  }

  @Test func `so does a failure that a rare probe finds in its first attempt after the hook`() throws {
    var cluster = try pair()
    var graces: [Int] = []
    for _ in 0..<2 {
      cluster.runHook()
      cluster.run(for: .seconds(8))
      graces.append(cluster.grace())
    }
    #expect(graces == [0, 30])
  }

  @Test func `so does a failure that only a peer finds`() throws {
    var cluster = try pair { $0.probes[0].peers = .either }
    let graces = (0..<3).map { _ in cluster.graceAfterHook(outage: 40, isReported: true) }
    #expect(graces == [15, 30, 60])
  }

  @Test(arguments: [(3500, 0, 30), (3700, 0, 3), (3700, 200, 30)])
  func `the extension is kept for an hour longer than preempt-delay`(pause: Int, delay: Int, expected: Int) throws {
    var cluster = try pair { $0.preemptDelay = .seconds(delay) }
    let first = cluster.graceAfterHook()
    cluster.run(for: .seconds(pause))
    let second = cluster.graceAfterHook()
    #expect([first, second] == [3, expected])
  }
}
