// Another host on the wire that has one of our addresses is heard, whatever else passes.

import Base
import Glibc
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct ConflictListenerTests {
    let pair: JoinedNamespaces
    let v4 = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "h0")
    let v6 = VirtualAddress(address: IPAddress(v6: 0x2001_0db8 << 96 | 5), prefixLength: 64, interface: "h0")

    init() throws {
      pair = try JoinedNamespaces()
      try pair.peer.ip(["link set p0 address 02:00:00:00:00:0d", "addr add 10.0.0.2/24 dev p0"])
      try pair.host.ip(["addr add 10.0.0.1/24 dev h0"])
    }

    @Test(arguments: [[], (0..<300).map { IPAddress(v4: 0x0a00_0100 + UInt32($0)) }])
    func whoHasAnAddressAnswersTheQuestionForIt(others: [IPAddress]) throws {
      let (box, announcer) = try pair.host.run { (try ListenerBox(), try Announcer()) }
      try box.listener.listen(for: [v4.address, v6.address] + others)
      // Neither the peer's own address nor a question from it is of interest.
      try pair.peer.command("ping -c 1 -W 5 10.0.0.1")
      try pair.peer.ip(["addr add 10.0.0.5/24 dev p0", "addr add 2001:db8::5/64 dev p0 nodad"])
      var heard: Set<ConflictListener.Binding> = []
      // A question may get lost: on a busy machine the interfaces are not ready yet.
      for _ in 0..<100 where heard.count < 2 {
        try pair.host.run {
          var targets = AnnouncementTargets(announcer: announcer)
          announcer.ask(about: [v4, v6], on: [], &targets)
        }
        heard.formUnion(box.listener.wait(atMost: 200))
      }
      #expect(Set(heard.map(\.address)) == [v4.address, v6.address])
      #expect(Set(heard.map { "\($0.hardwareAddress)" }) == ["02:00:00:00:00:0d"])
      let known = try pair.host.run { NeighbourTable.hardwareAddresses(of: [IPAddress(v4: 0x0a00_0002)]) }
      #expect(known.map(\.description) == ["02:00:00:00:00:0d"])
    }

    @Test(
      "The answer goes to the asking host alone, unless that has no other link-local address",
      arguments: [
        ("fe80::1", "2001:db8::5", true), ("fe80::1", "fe80::5", true), ("fe80::5", "fe80::5", false),
        ("2001:db8::1", "2001:db8::5", false),
      ]
    )
    func theAnswerDrawsNoNeighbour(own: String, asked: String, isUnicast: Bool) throws {
      let address = VirtualAddress(address: try #require(IPAddress(asked)), prefixLength: 64, interface: "h0")
      try pair.host.ip(["link set h0 addrgenmode none", "addr flush dev h0", "addr add \(own)/64 dev h0 nodad"])
      try pair.peer.ip(["addr add \(asked)/64 dev p0 nodad"])
      let (box, announcer) = try pair.host.run { (try ListenerBox(), try Announcer()) }
      try box.listener.listen(for: [address.address])
      let capture = try Capture(in: pair.host, interface: "h0")
      var heard: [ConflictListener.Binding] = []
      for _ in 0..<100 where heard.isEmpty {
        try pair.host.run {
          var targets = AnnouncementTargets(announcer: announcer)
          announcer.ask(about: [address], on: [], &targets)
        }
        heard = box.listener.wait(atMost: 200)
      }
      #expect(heard.first?.address == address.address)
      let answer = try #require(try capture.announcements(1).first)
      #expect((answer[0] & 1 == 0) == isUnicast)
    }

    @Test func noQuestionComesFromAVIP() throws {
      let linkLocal = VirtualAddress(address: try #require(IPAddress("fe80::9")), prefixLength: 64, interface: "h0")
      try pair.host.ip(["link set h0 addrgenmode none", "addr flush dev h0"])
      try pair.peer.ip(["addr add 2001:db8::5/64 dev p0 nodad"])
      let (box, announcer, table) = try pair.host.run { (try ListenerBox(), try Announcer(), try AddressTable()) }
      try box.listener.listen(for: [v6.address])
      try #require(try pair.host.run { table.add([linkLocal]) } == [])
      var heard: [ConflictListener.Binding] = []
      for _ in 0..<100 where heard.isEmpty {
        try pair.host.run {
          var targets = AnnouncementTargets(announcer: announcer, table: table)
          announcer.ask(about: [v6], on: [], &targets)
        }
        heard = box.listener.wait(atMost: 200)
      }
      #expect(heard.first?.address == v6.address)
      #expect(try !pair.peer.command("ip -6 neigh show").contains("fe80::9"))
    }

    @Test func whatIsSaidToOtherHostsIsNotHeard() throws {
      let box = try pair.host.run { try ListenerBox() }
      try box.listener.listen(for: [v4.address])
      let here = try #require(HardwareAddress(bytes: [2, 0, 0, 0, 0, 1]))
      let elsewhere = try #require(HardwareAddress(bytes: [2, 0, 0, 0, 0, 2]))
      for (owner, listener) in [(elsewhere, elsewhere), (here, HardwareAddress.broadcast)] {
        let frame = try #require(ARPFrame.gratuitous(.reply, for: v4.address, at: owner))
        try pair.peer.run { try Capture.send(listener.bytes + frame.dropFirst(6), interface: "p0") }
      }
      #expect(box.listener.wait() == [ConflictListener.Binding(address: v4.address, hardwareAddress: here)])
    }

    @Test func whoHasNotAnsweredIsAskedAnew() throws {
      // The first question is lost, and the kernel would wait for a second.
      try pair.peer.ip(["link set p0 arp off"])
      _ = try? pair.host.command("ping -c 1 -W 0.1 10.0.0.2")
      #expect(try pair.host.command("ip neigh show").contains("INCOMPLETE"))
      let link = try pair.host.run { try AddressTable().links() }.first { $0.name == "h0" }
      try pair.host.run { NeighbourTable.askAnew(on: try #require(link).index + 1) }
      #expect(try pair.host.command("ip neigh show").contains("INCOMPLETE"))
      try pair.host.run { NeighbourTable.askAnew(on: try #require(link).index) }
      #expect(try !pair.host.command("ip neigh show").contains("10.0.0.2"))
    }

    @Test func damagedMessagesSayNothing() {
      let frame = AddressProbeFrame.frame(for: v4.address, at: .broadcast, from: nil)
      for length in 0..<28 { #expect(ConflictListener.arpBinding(frame.dropFirst(14).prefix(length)) == nil) }
      let advertisement = [136, 0, 0, 0, 0, 0, 0, 0] + v6.address.bytes + [2, 1, 2, 0, 0, 0, 0, 1]
      for length in 0..<32 { #expect(ConflictListener.discoveryBinding(advertisement[..<length]) == nil) }
      #expect(ConflictListener.discoveryBinding(advertisement[...])?.address == v6.address)
    }
  }
}

/// Carries a listener out of a namespace.
private final class ListenerBox: Sendable {
  let listener: ConflictListener

  init() throws { listener = try ConflictListener() }
}
