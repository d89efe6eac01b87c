// Moves to a node whose configuration lacks some of the VIPs, and the failback that a manual handover holds.

import Base
import Health
import Settings
import Simulation
import Testing

@testable import Election

private func address(_ number: UInt32) -> IPAddress { IPAddress(v4: 0x0a02_0000 + number) }

extension SmallCluster {
  /// Nodes with the VIP 10.2.0.10, of which the first is master.
  fileprivate static func make(nodes: Int = 2, hasProbes: Bool = false) throws -> SmallCluster {
    var plan = Plan()
    (plan.nodes, plan.hasProbes) = (nodes, hasProbes)
    var cluster = try SmallCluster(plan) { _ in }
    for host in cluster.hosts.indices where hasProbes {
      for name in ["http", "load"] { cluster.probe(name, on: host, .passed(.milliseconds(1))) }
    }
    cluster.run(for: .seconds(1))
    try #require(cluster.masters == [0])
    return cluster
  }

  fileprivate mutating func reload(_ host: Int, _ numbers: [UInt32], thenWait span: Duration = .milliseconds(300)) {
    var settings: ClusterSettings = self[host].node.settings
    settings.groups[0].virtualAddresses = numbers.map {
      VirtualAddress(address: address($0), prefixLength: 24, interface: "eth0")
    }
    tell(host, .reconfigure(settings))
    if span > .zero { run(for: span) }
  }

  /// The refusal; nil when the group has moved.
  fileprivate mutating func refusal(on host: Int, to node: String? = nil) -> String? {
    forgetEffects()
    guard let answer = handover(on: host, to: node) else { return "no answer" }
    if case .refused(let cause) = answer { return cause } else { return nil }
  }

  /// What each node has warned of.
  fileprivate var losses: [[String]] {
    hosts.map { host in
      host.events.compactMap {
        if case .group(_, .addressesDropped(let missing, let node)) = $0 { "\(node) \(missing)" } else { nil }
      }
    }
  }
}

@Suite("A successor that lacks VIPs")
struct MissingAddressesTests {
  @Test(arguments: [[10, 11], [11]] as [[UInt32]], [0, 1])
  func `a handover is refused on either node, and names the VIP`(own: [UInt32], host: Int) throws {
    var cluster: SmallCluster = try .make()
    cluster.reload(0, own)
    #expect(cluster.refusal(on: host)?.contains("b, whose configuration lacks 10.2.0.11;") == true)
    #expect(cluster.masters == [0])
    #expect(cluster.status(of: host)?.missing.mapValues(\.description) == [1: "10.2.0.11"])
    #expect(cluster.status(of: 1)?.unserved.contains(address(10)) == !own.contains(10))
    cluster.reload(1, own)
    #expect(cluster.refusal(on: host) == nil)
    #expect(cluster.masters == [1] && cluster.losses == [[], []])
  }

  @Test func `a handover right after the reload is refused too`() throws {
    var cluster: SmallCluster = try .make()
    cluster.reload(0, [10, 11], thenWait: .zero)
    #expect(cluster.refusal(on: 0)?.contains("lacks 10.2.0.11") == true)
    #expect(cluster.masters == [0])
  }

  @Test func `a successor may have more, and the failback then waits`() throws {
    var cluster: SmallCluster = try .make()
    cluster.reload(1, [10, 11])
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .milliseconds(300))
    cluster.tell(0, .maintenance(on: false, until: nil))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1])
    cluster.reload(0, [10, 11])
    #expect(cluster.masters == [0] && cluster.losses == [[], []])
  }

  @Test(arguments: [0, 1])
  func `maintenance keeps serving until either file is changed`(host: Int) throws {
    var cluster: SmallCluster = try .make()
    cluster.reload(0, [10, 11], thenWait: .zero)
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [0])
    cluster.reload(host, host == 0 ? [10] : [10, 11])
    #expect(cluster.masters == [1] && cluster.losses == [[], []])
  }

  @Test(arguments: ["stop", "http", "load", "death"])
  func `a stop, a failed probe or a death moves the group, with a warning`(cause: String) throws {
    var cluster: SmallCluster = try .make(hasProbes: true)
    cluster.reload(0, [10, 11, 12])
    switch cause {
    case "stop": cluster.tell(0, .leave)
    case "death": cluster[0].isDown = true
    default: cluster.probe(cause, on: 0, .refused)
    }
    cluster.run(for: .seconds(1))
    let warning: [String] = ["b 10.2.0.11-10.2.0.12"]
    #expect(cluster.masters == [1])
    #expect(cluster.losses == [cause == "death" ? [] : warning, warning])
  }

  @Test(arguments: [
    Input.leave, .maintenance(on: true, until: nil), .handover(request: 1, group: SmallCluster.group, to: nil),
  ])
  func `a lesser node that has all VIPs goes first`(input: Input) throws {
    var cluster: SmallCluster = try .make(nodes: 3)
    for host in [2, 0] { cluster.reload(host, [10, 11]) }
    cluster.tell(0, input)
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [2] && cluster.losses == [[], [], []])
  }

  @Test func `a VIP is missed among more ranges than a heartbeat names`() throws {
    var cluster: SmallCluster = try .make()
    // The narrowest gaps come first, so that a heartbeat's ranges cover the one that is left out.
    let all: [UInt32] = [10, 12, 14] + (1...30).map { 20 + $0 * 6 }
    cluster.reload(1, all.filter { $0 != 12 })
    cluster.reload(0, all)
    #expect(cluster.refusal(on: 0)?.contains("lacks some VIPs") == true)
    #expect(cluster.refusal(on: 1) != nil)
    // The same VIPs, and still another fingerprint.
    cluster.reload(1, all.reversed())
    #expect(cluster.refusal(on: 0) == nil)
  }

  @Test func `spans are subtracted as sets are`() {
    var dice = Dice(seed: 2)
    let universe: [IPAddress] =
      [0, 1, 2, 3, 4, .max - 1, .max].map(IPAddress.init(v4:)) + [0, 1, 2, .max - 1, .max].map(IPAddress.init(v6:))
    for _ in 0..<300 {
      let (one, other) = (universe.filter { _ in dice.chance(0.6) }, universe.filter { _ in dice.chance(0.4) })
      let rest = AddressSpans(of: one).subtracting(AddressSpans(of: other))
      #expect(rest == AddressSpans(of: Set(one).subtracting(other)))
    }
  }

  @Test func `both nodes know of a held failback, and only where there would be one`() throws {
    var cluster: SmallCluster = try .make()
    #expect(cluster.refusal(on: 0) == nil)
    #expect([0, 1].map { cluster.status(of: $0)?.heldFailbacks } == [[0], [0]])
    #expect(cluster.refusal(on: 1, to: "a") == nil)
    #expect([0, 1].map { cluster.status(of: $0)?.heldFailbacks } == [[], []])
  }
}
