// When conntrack entries are corrected, given what the node does.

import Base
import Election
import Testing

@testable import Agent

@Suite("Conntrack agenda")
struct ConntrackAgendaTests {
  private static let vip = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "eth0")
  private let address: IPAddress = Self.vip.address
  private let add: Effect = .addAddresses(group: WireID(name: "web"), operation: 1, [Self.vip])
  private let remove: Effect = .removeAddresses(group: WireID(name: "web"), operation: 2, [Self.vip])

  private func chores(after effects: [Effect], _ agenda: inout ConntrackAgenda) -> ConntrackChores {
    for effect in effects { agenda.follow(effect) }
    return agenda.takeChores()
  }

  @Test func `only a node that holds VIPs loosens connections when a peer comes or goes`() {
    var agenda = ConntrackAgenda()
    let alive: Effect = .journal(.peerAlive(node: "beta"))
    #expect(chores(after: [remove, alive], &agenda) == ConntrackChores(moves: [address: .left], loosens: false))
    #expect(chores(after: [add], &agenda) == ConntrackChores(moves: [address: .arrived], loosens: true))
    #expect(chores(after: [alive], &agenda) == ConntrackChores(moves: [:], loosens: true))
  }

  @Test(arguments: [true, false])
  func `flows to containers stay until a move is final`(returns: Bool) {
    var agenda = ConntrackAgenda()
    _ = chores(after: [add], &agenda)
    let lapse: [Effect] = [.keepSockets(group: "web", true), remove]
    #expect(chores(after: lapse, &agenda) == ConntrackChores(moves: [:], loosens: true))
    let end: [Effect] = (returns ? [add] : []) + [.keepSockets(group: "web", false)]
    #expect(chores(after: end, &agenda).moves == [address: returns ? .arrived : .left])
  }
}
