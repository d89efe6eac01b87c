// A run that ends after any of its changes leaves a safe cluster, and one second run finishes it.

import Testing

@testable import Rollout

/// A change of a cluster, and the orders that it takes.
struct Change: Sendable, CustomTestStringConvertible {
  let testDescription: String
  let old: String?
  let new: String
  let orders: String

  init(_ name: String, from old: String?, to new: String, _ orders: String) {
    (testDescription, self.old, self.new, self.orders) = (name, old, new, orders)
  }

  private static func etcd(_ prefix: String) -> String {
    configuration(top: "arbiter: { etcd: { endpoints: [\"http://192.0.2.50:2379\"], prefix: \(prefix) } }")
  }

  private static let trio: String = configuration(witness: "gamma", top: "safety: quorum")

  static let simple: [Change] = [
    Change("first set-up", from: nil, to: trio, "alpha start, beta start, gamma start"),
    Change(
      "a probe",
      from: configuration(witness: "gamma"),
      to: configuration(witness: "gamma", probe: "tcp: 127.0.0.1:81"),
      "gamma reload, beta reload, alpha reload"
    ),
    Change(
      "a setting that needs a restart and is not in the fingerprint",
      from: configuration(),
      to: configuration(top: "realtime: true"),
      "beta restart, alpha restart"
    ),
    Change("a witness comes", from: configuration(), to: trio, "beta reload, alpha reload, gamma start"),
    Change("a witness goes", from: trio, to: configuration(), "gamma stop, beta reload, alpha reload"),
    Change(
      "the operator's own host is replaced",
      from: configuration(),
      to: configuration(["delta", "beta"]),
      "alpha stop, beta reload, delta start"
    ),
  ]

  static let ofSeveralRounds: [Change] = [
    Change(
      "a witness is replaced",
      from: trio,
      to: configuration(witness: "delta", top: "safety: quorum"),
      "gamma stop, beta reload, alpha reload, beta reload, alpha reload, delta start"
    ),
    Change(
      "two voters come",
      from: trio,
      to: configuration(["alpha", "beta", "delta", "omega"], witness: "gamma", top: "safety: quorum"),
      "gamma reload, beta reload, alpha reload, delta start, gamma reload, beta reload, alpha reload, delta reload, "
        + "omega start"
    ),
    Change(
      "another arbiter",
      from: etcd("/one/"),
      to: etcd("/two/").replacing(":80", with: ":81"),
      "beta reload, alpha reload, beta reload, alpha reload, beta reload, alpha reload"
    ),
  ]
}

@Suite struct InterruptionTests {
  @Test(arguments: Change.simple) func oneRound(change: Change) throws { try interruptAtEachPoint(change) }

  @Test(arguments: Change.ofSeveralRounds) func severalRounds(change: Change) throws {
    try interruptAtEachPoint(change)
  }

  private func interruptAtEachPoint(_ change: Change) throws {
    let whole = try FakeCluster(running: change.old)
    whole.edit(change.new)
    try whole.apply()
    try whole.expectInForce(change.new)
    #expect(whole.orders.joined(separator: ", ") == change.orders)
    for point in 0..<whole.changes {
      let cluster = try FakeCluster(running: change.old)
      cluster.edit(change.new)
      cluster.changesLeft = point
      #expect(#expect(throws: RolloutError.self) { try cluster.apply() }?.kind == .unreachable)
      cluster.changesLeft = nil
      try cluster.apply()
      try cluster.expectInForce(change.new)
    }
    whole.orders = []
    try whole.apply()
    #expect(whole.orders == [] && whole.said.last?.hasPrefix("Nothing to do") == true)
  }

  @Test func `a new key, interrupted at each point`() throws {
    let text: String = configuration(witness: "gamma")
    let whole = try FakeCluster(running: text)
    try whole.rotateKey()
    #expect(whole.orders == (1...3).flatMap { _ in ["gamma reload", "beta reload", "alpha reload"] })
    for point in 0..<whole.changes {
      let cluster = try FakeCluster(running: text)
      cluster.changesLeft = point
      #expect(throws: RolloutError.self) { try cluster.rotateKey() }
      cluster.changesLeft = nil
      try cluster.rotateKey()
      #expect(Set(cluster.daemons.map(\.keys)).count == 1)
      #expect(cluster.daemons.allSatisfy { $0.keys.count == 1 && $0.keys[0].id != 1 })
      #expect(
        Set(cluster.hosts.compactMap { host in host.running.map { host.text(at: $0.place.keyPath("key")) } }).count == 1
      )
    }
  }
}
