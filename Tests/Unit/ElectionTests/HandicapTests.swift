// Moves to a node whose provider fails.

import Base
import Health
import Settings
import Simulation
import Testing

@testable import Election

extension SmallCluster {
  /// The first node is master.
  fileprivate static func make(nodes: Int = 2, failing: [Int]) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes) = (nodes, true)
    var cluster = try SmallCluster(plan) { _ in }
    for host in cluster.hosts.indices {
      for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.milliseconds(1))) }
    }
    cluster.run(for: .seconds(1))
    for host in failing { try #require(cluster.after(provider(fails: true), on: host) == [0]) }
    return cluster
  }

  /// The masters a second after an input.
  fileprivate mutating func after(_ input: Input, on host: Int) -> [Int] {
    tell(host, input)
    run(for: .seconds(1))
    return masters
  }
}

private func provider(fails: Bool) -> Input { .host(.providerFails(group: SmallCluster.group, fails)) }
private func provider(_ stage: ProviderStage) -> Input { .host(.providerStage(group: SmallCluster.group, stage)) }

@Suite struct HandicapTests {
  @Test(arguments: [0, 1, 2]) func `a handover needs force on any node`(host: Int) throws {
    var cluster = try SmallCluster.make(nodes: 3, failing: [1])
    let refusal = Handicap.provider.refusal(toMove: cluster[0].group.settings.name, to: "b")
    #expect(cluster.handover(on: host, to: "b") == .refused(refusal))
    #expect(cluster.masters == [0])
    #expect(cluster.after(.handover(request: 2, group: SmallCluster.group, to: "b", isForced: true), on: host) == [1])
  }

  @Test(arguments: [0, 1]) func `maintenance waits until both providers work, or neither`(host: Int) throws {
    var cluster = try SmallCluster.make(failing: [1])
    #expect(cluster.after(.maintenance(on: true, until: nil), on: 0) == [0])
    #expect(cluster.after(provider(fails: host == 0), on: host) == [1])
  }

  @Test func `a failback waits for the first check, and for its success`() throws {
    var cluster = try SmallCluster.make(failing: [])
    let inputs: [Input] = [
      .maintenance(on: true, until: nil), provider(.untried), .maintenance(on: false, until: nil),
      provider(fails: true), provider(.tried),
    ]
    for input in inputs { #expect(cluster.after(input, on: 0) == [1]) }
    #expect(cluster.after(provider(fails: false), on: 0) == [0])
  }

  @Test(arguments: ["stop", "http", "load", "death"])
  func `the node is still tried when the master has to go`(cause: String) throws {
    var cluster = try SmallCluster.make(failing: [1])
    switch cause {
    case "stop": cluster.tell(0, .leave)
    case "death": cluster[0].isDown = true
    default: cluster.probe(cause, on: 0, .refused)
    }
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [
    Input.leave, .maintenance(on: true, until: nil), .handover(request: 1, group: SmallCluster.group, to: nil),
  ])
  func `a lesser node whose provider works goes first`(input: Input) throws {
    var cluster = try SmallCluster.make(nodes: 3, failing: [1])
    #expect(cluster.after(input, on: 0) == [2])
  }

  @Test func `peers hear when the cloud has followed`() throws {
    var cluster = try SmallCluster.make(failing: [])
    for stage in [ProviderStage.tried, .placed] {
      #expect(cluster.after(provider(stage), on: 0) == [0])
      #expect(cluster.status(of: 1)?.records[0]?.awaitsCloud == (stage == .tried))
    }
  }
}
