// New settings that no scenario can spell, in a running cluster: what has the same name goes on as it is.

import Base
import Election
import Settings
import Testing

@testable import Simulation

@Suite("Reconfiguration")
struct ReconfigurationTests {
  private func world(_ text: String) throws -> World {
    let world = try World(Scenario(parsing: text + "start a\nstart b\nstart c\nadvance 5s\nmark\n"), keepsLines: true)
    world.run()
    return world
  }

  /// Has the agents of some hosts read their settings with a change, one after the other.
  private func reconfigure(_ world: World, _ hosts: [Int], _ change: (inout ClusterSettings) -> Void) throws {
    for host in hosts {
      var settings = try #require(world.hosts[host].agent?.node.settings)
      let name = settings.node.name
      change(&settings)
      settings.here = try #require(settings.nodes.firstIndex { $0.name == name })
      world.give(.input(.reconfigure(settings)), to: host)
      world.run(for: .milliseconds(300))
    }
  }

  private func expect(_ expectation: String, of world: World) throws {
    world.apply(try #require(Command(parsing: "expect \(expectation)")))
    #expect(world.violation == nil, "\(world.transcript.lines.joined(separator: "\n"))")
  }

  @Test("nodes in another order")
  func reordered() throws {
    let world = try world("nodes 3\n")
    try reconfigure(world, [1, 0, 2]) { settings in
      settings.nodes.swapAt(0, 2)
      settings.groups[0].priorities.swapAt(0, 2)
    }
    world.run(for: .seconds(3))
    try expect("quiet", of: world)
    for host in world.hosts { #expect(host.agent?.node.sessions.allSatisfy(\.isTwoWay) == true) }
  }

  @Test("one path less, and a second one again, which then is enough")
  func paths() throws {
    let world = try world("nodes 3\npaths 2\n")
    let addresses = try #require(world.hosts[0].agent?.node.settings.nodes.map(\.addresses))
    for count in [1, 2] {
      try reconfigure(world, [1, 0, 2]) { settings in
        for node in settings.nodes.indices { settings.nodes[node].addresses = Array(addresses[node].prefix(count)) }
      }
      world.run(for: .seconds(3))
      try expect("quiet", of: world)
    }
    world.apply(.cut([0], [1, 2], path: 0, bothWays: true))
    world.run(for: .seconds(5))
    try expect("quiet", of: world)
  }

  @Test("an address that moves between two groups of one master stays where it is", arguments: [true, false])
  func addressMoved(isUpwards: Bool) throws {
    let world = try world("nodes 3\ngroups 2\naddresses 2\n")
    var node = try #require(world.hosts[0].agent?.node)
    var settings = node.settings
    let address = settings.groups[isUpwards ? 1 : 0].virtualAddresses.removeFirst()
    settings.groups[isUpwards ? 0 : 1].virtualAddresses.append(address)
    var generator = SystemRandomNumberGenerator()
    let now = world.hosts[0].clock.time(at: world.now)
    for effect in node.handle(.reconfigure(settings), at: now, using: &generator) {
      switch effect {
      case .removeAddresses(_, _, let gone), .closeGate(let gone): #expect(!gone.contains(address))
      default: break
      }
    }
  }

  @Test("a node less, in the middle of a handover to it", arguments: 0..<12)
  func nodeRemoved(number: Int) throws {
    let world = try world("nodes 3\n")
    world.apply(.handover(0, group: 0, to: 2))
    world.run(for: .microseconds(100 * number))
    world.apply(.powerOff(2))
    try reconfigure(world, [0, 1]) { settings in
      settings.nodes.removeLast()
      settings.groups[0].priorities.removeLast()
    }
    world.run(for: .seconds(3))
    #expect(world.answering(group: 0).count == 1)
    #expect(world.violation == nil)
    #expect(world.transcript.lines.contains { $0.contains("answers request 1") })
  }

  @Test("a host that kept a sick group and is well again says so, also in maintenance")
  func keptWhileUnhealthy() throws {
    let world = try world("nodes 3\nprobes on\n")
    // In turn, since maintenance moves the group if the failure is shared.
    for host in [1, 2, 0] {
      world.apply(.probe(host, group: 0, name: "http", .ill, by: nil))
      world.run(for: .seconds(2))
    }
    let reason = { world.hosts[0].agent?.node.groups[0].reason }
    guard case .keptThough(let probeFailure)? = reason() else {
      Issue.record("\(world.transcript.lines.joined(separator: "\n"))")
      return
    }
    world.apply(.maintenance(0, on: true, nil))
    world.apply(.probe(0, group: 0, name: "http", .well, by: nil))
    world.run(for: .seconds(1))
    #expect(reason() == .recovered(from: probeFailure))
    try expect("web on a", of: world)
  }

  @Test("a probe that a reload adds moves the group, once it finds the service ill")
  func probeAdded() throws {
    let world = try world("nodes 3\nprobes on\n")
    let probes = try #require(world.hosts[0].agent?.node.settings.groups[0].probes)
    try reconfigure(world, [0, 1, 2]) { $0.groups[0].probes = [] }
    world.apply(.probe(0, group: 0, name: "http", .ill, by: nil))
    world.run(for: .seconds(3))
    try expect("web on a", of: world)
    try expect("quiet", of: world)
    try reconfigure(world, [0, 1, 2]) { $0.groups[0].probes = probes }
    world.run(for: .seconds(2))
    try expect("web on b", of: world)
    try expect("web outage <= 2ms", of: world)
  }

  @Test("a host that has lost its memory of terms learns them from the others, and its next term is above them")
  func termsLost() throws {
    let world = try world("nodes 3\n")
    for _ in 1...4 { world.apply(.handover(0, group: 0, to: nil)); world.run(for: .seconds(1)) }
    let term = try #require(world.hosts[0].agent?.node.groups[0].terms.current)
    world.apply(.powerOff(0))
    world.hosts[0].terms = [:]
    world.checks.terms.forget(0)
    world.run(for: .seconds(1))
    world.apply(.start(0))
    world.run(for: .seconds(3))
    try expect("web on a", of: world)
    #expect(try #require(world.hosts[0].agent?.node.groups[0].terms.current) > term)
    try expect("settled", of: world)
  }
}
