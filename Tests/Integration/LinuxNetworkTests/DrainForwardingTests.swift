// A successor's forwarding, in a real kernel with real connections.

import Base
import CLinux
import Connections
import Glibc
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct DrainForwardingTests {
    @Test(arguments: [false, true]) func eachConnectionStaysWithItsHost(virtualMAC: Bool) throws {
      let stage = try DrainStage(virtualMAC: virtualMAC)
      let older: [Conversation] = try stage.connect(to: stage.old)
      try stage.move(from: stage.old, to: stage.new)
      let newer: [Conversation] = try stage.connect(to: stage.new)
      // Enough for frames that the kernel has yet to segment.
      #expect((older + newer).allSatisfy { $0.works(bytes: 4 << 20) })
      #expect(stage.new.forwarding.state(of: "web") == .forwarding)
      try stage.new.forwarding.remove("web")
      try stage.new.namespace.command("nft delete table inet firewall")
      #expect(stage.new.forwarding.state(of: "web") == .missing)
      #expect(older.allSatisfy { $0.isReset } && newer.allSatisfy { $0.works() })
    }

    @Test func aSecondMoveMakesAChainAndAMoveBackNoLoop() throws {
      let stage = try DrainStage()
      let third = try DrainHost(3, on: stage.wire)
      let first: [Conversation] = try stage.connect(to: stage.old)
      try stage.move(from: stage.old, to: stage.new)
      let second: [Conversation] = try stage.connect(to: stage.new)
      let forgotten: [Conversation] = try stage.connect(to: stage.new)
      try stage.move(from: stage.new, to: third)
      try third.forwarding.update(third.plan(to: stage.new, stage.old))
      let last: [Conversation] = try stage.connect(to: third)
      #expect((first + second + last).allSatisfy { $0.works() })
      try stage.move(from: third, to: stage.new, keeping: second)
      try stage.new.forwarding.update(stage.new.plan(to: third, stage.old))
      #expect((first + second + last).allSatisfy { $0.works() })
      // These are in nobody's set now, and the last hop resets them.
      try stage.old.namespace.command("nft delete table inet firewall")
      #expect(forgotten.allSatisfy { $0.isReset })
    }

    @Test(arguments: [false, true]) func errorsAndFragmentsReachBothHosts(virtualMAC: Bool) throws {
      let stage = try DrainStage(virtualMAC: virtualMAC)
      let older: [Conversation] = try stage.connect(to: stage.old)
      try stage.move(from: stage.old, to: stage.new)
      _ = try stage.connect(to: stage.new)
      for host in [stage.old, stage.new] { try host.load(Self.counters) }
      for conversation in older {
        // To raw sockets this is a TCP packet that needs two fragments, and an error about one.
        let isV4: Bool = conversation.address.family == .v4
        var error = [UInt8](repeating: 0, count: 68)
        (error[0], error[isV4 ? 17 : 14]) = (isV4 ? 3 : 2, 6)
        try send(error, protocolNumber: isV4 ? 1 : 58, to: conversation.address, from: stage.client)
        try send([UInt8](repeating: 0, count: 2_000), protocolNumber: 6, to: conversation.address, from: stage.client)
      }
      for host in [stage.old, stage.new] {
        try waitUntil("all four have passed the gate of \(host.hardwareAddress)") {
          try host.namespace.command("nft list table inet seen").split(separator: "packets 1 ").count == 5
        }
      }
    }

    private static let counters: String = """
      table inet seen {
        chain arriving {
          type filter hook prerouting priority -440
          ip frag-off & 0x1fff != 0 counter accept
          frag frag-off != 0 counter accept
          icmp type destination-unreachable counter
          icmpv6 type packet-too-big counter
        }
      }

      """

    private func send(_ bytes: [UInt8], protocolNumber: Int32, to address: IPAddress, from host: Namespace)
      throws
    {
      try host.run {
        let family: Int32 = address.family == .v4 ? AF_INET : AF_INET6
        let socket = try OwnedDescriptor.socket(
          family: family,
          type: Int32(SOCK_RAW.rawValue),
          protocolNumber: protocolNumber
        )
        let number: Int32 = socket.number
        #expect(SocketName(address).with { sendto(number, bytes, bytes.count, 0, $0, $1) } == bytes.count)
        _ = consume socket
      }
    }

    @Test func exemptPortsAndTheSuccessorsOwnConnectionsStay() throws {
      let stage = try DrainStage()
      let older: [Conversation] = try stage.connect(to: stage.old)
      try stage.move(from: stage.old, to: stage.new)
      let peer = IPAddress(v4: 0x0a00_0009)
      let listener: Descriptor = try stage.client.run { Descriptor(try TestSocket.open(SOCK_STREAM, bound: peer)) }
      #expect(listen(listener.number, 1) == 0)
      let outgoing: Descriptor = try stage.new.namespace.run {
        Descriptor(try TestSocket.open(SOCK_STREAM, bound: DrainStage.v4.address))
      }
      try TestSocket.connect(outgoing.number, to: peer, port: try TestSocket.port(of: listener.number))
      #expect(withExtendedLifetime(outgoing) { listener.isReadable(within: 5_000) })
      var plan: ForwardingPlan = stage.new.plan(to: stage.old)
      plan.exempt = DrainStage.both.map { ForwardingPlan.Port(address: $0.address, port: DrainStage.port) }
      try stage.new.forwarding.update(plan)
      try stage.new.namespace.command("nft delete table inet firewall")
      #expect(older.allSatisfy { $0.isReset })
    }

    @Test func aFullSetOrTheLifetimeEndsItAndNewConnectionsGoOn() throws {
      let stage = try DrainStage()
      var new: DrainHost = stage.new
      new.forwarding = try new.namespace.run { try DrainForwarding(cluster: "test", capacity: 1, features: .init()) }
      try stage.move(from: stage.old, to: new)
      let noted: [Conversation] = try stage.connect(to: new)
      #expect(new.forwarding.state(of: "web") == .forwarding)
      let unnoted: [Conversation] = try stage.connect(to: new)
      #expect(new.forwarding.state(of: "web") == .full)
      #expect((noted + unnoted).allSatisfy { $0.works() })
      #expect(throws: DrainForwardingError.self) { try new.forwarding.update(new.plan(to: stage.old)) }
      try new.forwarding.install(new.plan(to: stage.old, lifetime: .milliseconds(20)), keeping: [:])
      try waitUntil("the lifetime is over") { new.forwarding.state(of: "web") == .expired }
      #expect(noted.allSatisfy { $0.works() })
    }

    @Test func tablesWithoutConnectionsAreBoundedAndTakeLittleKernelMemory() throws {
      func kibibytes() throws -> Int {
        let text: String = try #require(Files.text(of: "/proc/meminfo"))
        let lines = text.split(separator: "\n").filter { $0.hasPrefix("SUnreclaim:") || $0.hasPrefix("VmallocUsed:") }
        try #require(lines.count == 2)
        return lines.compactMap { Int($0.split(separator: " ")[1]) }.reduce(0, +)
      }
      let stage = try DrainStage()
      let links: [ForwardingPlan.Link] = stage.new.plan(to: stage.old).links
      var rises: [Int] = []
      for number in 0..<21 {
        let before: Int = try kibibytes()
        let plan = ForwardingPlan(group: "group\(number)", links: links, lifetime: .seconds(30))
        try stage.new.forwarding.install(plan, keeping: [:])
        rises.append(try kibibytes() - before)
      }
      // The figures are the whole machine's, so the median counts.
      #expect(rises.sorted()[10] < 512)
      #expect(try stage.new.namespace.command("nft list set netdev baton.test/group0 own4").contains("size 524288"))
    }

    @Test func anOwnedTableOutlastsAFlushAndItsSocket() throws {
      let stage = try DrainStage()
      let host: Namespace = stage.new.namespace
      var forwarding: DrainForwarding? = try host.run { try DrainForwarding(cluster: "test") }
      try forwarding?.install(stage.new.plan(to: stage.old), keeping: [:])
      try host.command("nft flush ruleset")
      #expect(forwarding?.state(of: "web") == .forwarding)
      forwarding = nil
      #expect(try !host.command("nft list tables").isEmpty)
      try waitUntil("the next agent has removed the table") {
        try? stage.new.forwarding.removeAll()
        return try host.command("nft list tables").isEmpty
      }
    }

    @Test(arguments: [false, true])
    func withoutOwnersASavedRulesetLoadsAndIsToldFromTheOriginal(hasEgressHook: Bool) throws {
      let stage = try DrainStage(virtualMAC: true)
      var new: DrainHost = stage.new
      let features = ForwardingFeatures(hasEgressHook: hasEgressHook, hasPersistentOwner: false)
      new.forwarding = try new.namespace.run { try DrainForwarding(cluster: "test", capacity: 9, features: features) }
      try new.namespace.command("ip link add e1 type bridge")
      try stage.move(from: stage.old, to: new)
      var plan = new.plan(to: stage.old)
      plan.links[0].inlets = [.init(interface: "e1", hardwareAddress: new.hardwareAddress, isBridgePort: false)]
      try new.forwarding.update(plan)
      #expect(try stage.connect(to: new).allSatisfy { $0.works() })
      let listing: String = try new.namespace.command("nft list ruleset netdev")
      #expect(listing.contains("ether saddr set \(new.hardwareAddress) ether daddr set \(stage.old.hardwareAddress)"))
      for host in [stage.old, new] { try host.load("flush ruleset\n" + host.namespace.command("nft list ruleset")) }
      #expect(new.forwarding.state(of: "web") == .missing)
      try new.namespace.command("nft add table netdev baton.other/web")
      try stage.new.forwarding.removeAll()
      #expect(try new.namespace.command("nft list tables netdev") == "table netdev baton.other/web\n")
    }

    @Test func aRehearsalAndARefusalChangeNothing() throws {
      let stage = try DrainStage()
      try stage.new.forwarding.rehearse()
      var plan: ForwardingPlan = stage.new.plan(to: stage.old)
      let twice: [HardwareAddress] = [stage.old.hardwareAddress, stage.old.hardwareAddress]
      for hops in [[], [.broadcast], [.zero], [stage.new.hardwareAddress], twice] {
        plan.links[0].hops = hops
        #expect(throws: DrainForwardingError.self) { try stage.new.forwarding.install(plan, keeping: [:]) }
      }
      for interface in ["lo", "absent"] {
        plan.links[0] = ForwardingPlan.Link(interface: interface, addresses: [], hops: [stage.old.hardwareAddress])
        #expect(throws: DrainForwardingError.self) { try stage.new.forwarding.install(plan, keeping: [:]) }
      }
      #expect(try stage.new.namespace.command("nft list tables netdev").isEmpty)
    }
  }
}
