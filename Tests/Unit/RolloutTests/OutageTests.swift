// A step after which a group is down is rolled back.

import Testing

@testable import Rollout

@Suite struct OutageTests {
  private let old = configuration()
  private let new = configuration(probe: "tcp: 127.0.0.1:81")
  private let restart = "realtime: true\n"

  /// No node is eligible for this span, which counts from when alpha first runs a file with the text.
  private func cluster(downWith text: String, during span: Range<Duration>, hasMaster: Bool = true) throws
    -> FakeCluster
  {
    let cluster = try FakeCluster(running: old)
    var began: Duration?
    for host in cluster.hosts {
      host.alterReport = { [unowned cluster] state in
        if String(decoding: cluster["alpha"].running?.file.bytes ?? [], as: UTF8.self).contains(text) {
          began = began ?? cluster.now
        }
        guard let began, span.contains(cluster.now - began) else { return }
        state.groups["web"] = .init(
          master: hasMaster ? "alpha" : nil,
          isEligible: false,
          stopObstacle: hasMaster && state.node == "alpha" ? .noStandby : nil,
          faults: ["a hook failed"]
        )
      }
    }
    return cluster
  }

  @Test(arguments: [true, false], [0, 1])
  func `a step that takes a group down is soon rolled back`(hasMaster: Bool, delay: Int) throws {
    let cluster = try cluster(downWith: ":81", during: .seconds(delay) ..< .seconds(999), hasMaster: hasMaster)
    let failure = #expect(throws: RolloutError.self) { try cluster.apply(new + restart) }
    #expect(failure?.message == "web is down: \(hasMaster ? "no node is healthy" : "it has no master")")
    #expect(failure?.details == ["alpha: a hook failed", "beta: a hook failed"])
    #expect(cluster.now < RolloutOptions().timeout / 2)
    try cluster.expectInForce(old)
  }

  @Test func `the watch outlasts the grace after a hook`() throws {
    let cluster = try cluster(downWith: "hooks", during: .seconds(5) ..< .seconds(999))
    for host in cluster.hosts { host.put([], at: "/bin/stop") }
    let failure = #expect(throws: RolloutError.self) {
      try cluster.apply(configuration(group: "hooks: { master: [/bin/stop] }"))
    }
    #expect(failure?.message == "web is down: no node is healthy")
  }

  @Test func `a service may be restarted meanwhile`() throws {
    let cluster = try cluster(downWith: ":81", during: .seconds(1) ..< .seconds(5))
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }

  @Test func `a group that was down before is not blamed on the run`() throws {
    let cluster = try cluster(downWith: ":80", during: .zero ..< .seconds(999))
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }

  @Test func `force accepts a group without a healthy node, and says so`() throws {
    let cluster = try cluster(downWith: ":81", during: .zero ..< .seconds(999))
    try cluster.apply(new) { $0.isForced = true }
    #expect(cluster.said.contains("web is down: no node is healthy. --force accepts that."))
  }

  @Test(arguments: [1, 20]) func `a probe that is slower than the watch is mentioned once`(interval: Int) throws {
    let cluster = try FakeCluster(running: old)
    try cluster.apply(configuration(probe: "tcp: 127.0.0.1:81, interval: \(interval)s, fall: 2, rise: 1"))
    let line = "web was watched for 10 s, but its probes need up to 40 s to fail; check `baton status` then."
    #expect(cluster.said.filter { $0.contains("was watched") } == (interval == 20 ? [line] : []))
  }

  @Test(arguments: ["alpha", "beta"]) func `root is not advised for a probe that has passed`(node: String) throws {
    let cluster = try FakeCluster(running: old)
    for host in cluster.hosts { host.put([], at: "/bin/check") }
    cluster[node].failingProbes = "/bin/check"
    let failure = #expect(throws: RolloutError.self) { try cluster.apply(configuration(probe: "exec: [/bin/check]")) }
    #expect(failure?.hint?.contains("`user: root`") == (node == "beta"))
  }
}
