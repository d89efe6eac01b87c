// A step after which a group keeps moving is rolled back.

import Testing

@testable import Rollout

@Suite struct FlappingTests {
  private let old = configuration()
  private let new = configuration(probe: "tcp: 127.0.0.1:81")

  /// While the node runs a file with this text, web moves every three seconds, up to so many times.
  private func cluster(flappingWith text: String, on node: String, moves: UInt64 = .max) throws -> FakeCluster {
    let cluster = try FakeCluster(running: old)
    var (began, term): (Duration?, UInt64) = (nil, 0)
    cluster[node].alterReport = { [unowned cluster] state in
      if String(decoding: cluster[node].running?.file.bytes ?? [], as: UTF8.self).contains(text) {
        began = began ?? cluster.now
        term = min(UInt64((cluster.now - (began ?? .zero)) / .seconds(3)), moves)
      }
      state.groups["web"]?.term = term
      state.groups["web"]?.hasJustChanged = true
    }
    return cluster
  }

  @Test(arguments: ["alpha", "beta"], ["", "realtime: true\n"])
  func `a step that makes a group flap is rolled back`(node: String, top: String) throws {
    let cluster = try cluster(flappingWith: ":81", on: node)
    let failure = #expect(throws: RolloutError.self) { try cluster.apply(new + top) }
    #expect(failure?.message == "web keeps moving since the \(top.isEmpty ? "reload" : "restart") of \(node)")
    #expect(cluster.orders.contains { $0.hasPrefix("alpha") } == (node == "alpha"))
    try cluster.expectInForce(old)
  }

  @Test func `a group may move away and back`() throws {
    let cluster = try cluster(flappingWith: ":81", on: "beta", moves: 2)
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }

  @Test func `a group that flaps already can be repaired`() throws {
    let cluster = try cluster(flappingWith: ":80", on: "alpha")
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }

  /// While alpha runs a file with this text, it delays web's moves for a failure that follows the VIP.
  private func cluster(delayingMovesWith text: String) throws -> FakeCluster {
    let cluster = try FakeCluster(running: old)
    cluster["alpha"].alterReport = { [unowned cluster] state in
      let file = String(decoding: cluster["alpha"].running?.file.bytes ?? [], as: UTF8.self)
      state.groups["web"]?.hasFollowingFailure = file.contains(text)
      state.groups["web"]?.hasJustChanged = true
    }
    return cluster
  }

  @Test func `a step after which a failure follows the VIP is rolled back`() throws {
    let cluster = try cluster(delayingMovesWith: ":81")
    let failure = #expect(throws: RolloutError.self) { try cluster.apply(new) }
    #expect(failure?.message == "web keeps moving since the reload of alpha")
    try cluster.expectInForce(old)
  }

  @Test func `a failure that follows the VIP already can be repaired`() throws {
    let cluster = try cluster(delayingMovesWith: ":80")
    try cluster.apply(new)
    try cluster.expectInForce(new)
  }

  @Test func `only the probes of a changed group are waited for`() throws {
    let (former, changed) = (try ClusterFile(Array(old.utf8)).settings, try ClusterFile(Array(new.utf8)).settings)
    let probe = changed.groups[0].probes[0]
    #expect(MoveWatch(former, after: former).isOver(at: probe.interval * probe.fall))
    #expect(!MoveWatch(changed, after: former).isOver(at: probe.interval * probe.fall))
  }
}
