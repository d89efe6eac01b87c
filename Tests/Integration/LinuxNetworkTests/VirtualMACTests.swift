// Virtual MAC addresses in a real kernel, with a real switch: a bridge, whose table says from whom it has heard.

import Base
import CLinux
import Glibc
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  /// Addresses behind a MAC address that moves with them.
  @Suite struct VirtualMACTests {
    /// `h0` of the host is wired to `p0`, a port of the switch `sw`, which is the client besides.
    let host: Namespace
    let client: Namespace
    let table: AddressTable
    let gate: LeaseGate
    private let v4 = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "h0")
    private let v6 = VirtualAddress(address: IPAddress(v6: 0x2001_0db8 << 96 | 5), prefixLength: 64, interface: "h0")
    private let mac4 = "00:00:5e:00:01:33"
    private let mac6 = "00:00:5e:00:02:33"

    init() throws {
      let pair = try JoinedNamespaces()
      (host, client) = (pair.host, pair.peer)
      table = try host.run { try AddressTable() }
      gate = try host.run { try LeaseGate() }
      try host.ip([
        "link set lo up", "addr add 10.0.0.1/24 dev h0", "addr add 2001:db8::1/64 dev h0 nodad",
        "addr add fe80::1/64 dev h0 nodad",
      ])
      try client.ip([
        "link add sw type bridge mcast_snooping 0", "link set sw addrgenmode none", "link set p0 master sw",
        "link set sw up", "addr add 10.0.0.2/24 dev sw", "addr add 10.0.0.3/24 dev sw",
        "addr add 2001:db8::2/64 dev sw nodad",
      ])
      try waitUntil("the switch forwards") { try client.command("bridge link show").contains("state forwarding") }
    }

    private var group: UInt32 { LeaseGate.interfaceGroup(of: "baton") }

    private func configure(_ addresses: [VirtualAddress]) {
      var plan = RoutingPlan()
      for address in addresses {
        let mac = HardwareAddress(virtualRouter: 51, address.address.family)
        plan.interfaces[address] = VirtualInterface(parent: address.interface, hardwareAddress: mac)
      }
      plan.interfaceGroup = group
      table.configure(plan)
    }

    private func installGate() throws {
      var guarded = GuardedAddresses([v4, v6])
      guarded.virtual = .init(addresses: [v4, v6], interfaceGroup: group)
      try gate.install(guarded)
    }

    /// Serves both addresses, behind an open gate.
    private func serve() throws {
      configure([v4, v6])
      try installGate()
      try gate.begin(for: GateStage.long)
      try gate.open([v4, v6], for: GateStage.long)
      #expect(table.add([v4, v6]) == [])
    }

    private func answers(_ address: VirtualAddress, from source: String) -> Bool {
      (try? client.command("ping -c 1 -w 3 -I \(source) \(address.address)")) != nil
    }

    private func neighbour(_ address: VirtualAddress) throws -> String {
      let words = try client.command("ip neigh show \(address.address) dev sw").split(separator: " ")
      return words.firstIndex(of: "lladdr").map { String(words[$0 + 1]) } ?? "none"
    }

    /// The virtual MAC addresses that the switch has heard from.
    private func heard() throws -> [String] {
      let table = try client.command("bridge fdb show br sw")
      return [mac4, mac6].filter { mac in
        table.split(separator: "\n").contains { $0.hasPrefix(mac) && !$0.contains("permanent") }
      }
    }

    private func interfaces() throws -> [String] {
      try host.command("ip -o link show type macvlan").split(separator: "\n").compactMap { line in
        line.split(separator: " ").dropFirst().first.map { String($0.prefix { $0 != "@" }) }
      }
    }

    private func announcing() throws -> String {
      try host.command("cat /proc/sys/net/ipv4/conf/h0/arp_announce").filter { !$0.isWhitespace }
    }

    /// Sends an ICMPv6 message as a neighbour does; the kernel adds the checksum.
    private static func sendToAllNodes(_ message: [UInt8], on interface: String) throws {
      let socket = try OwnedDescriptor.socket(
        family: AF_INET6,
        type: Int32(SOCK_RAW.rawValue),
        protocolNumber: Int32(IPPROTO_ICMPV6)
      )
      setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_MULTICAST_HOPS, to: 255)
      let index = Int32(if_nametoindex(interface))
      setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_MULTICAST_IF, to: index)
      let sent = SocketName(IPAddress(v6: 0xff02 << 112 | 1), port: 0).with { address, length in
        sendto(socket.number, message, message.count, 0, address, length)
      }
      guard sent == message.count else { throw StageError(description: "send to all nodes: \(Errno.current)") }
    }

    @Test func clientsFindTheAddressesThere() throws {
      try serve()
      #expect(try answers(v4, from: "10.0.0.2") && neighbour(v4) == mac4)
      #expect(try answers(v6, from: "2001:db8::2") && neighbour(v6) == mac6)
      // The host asks who this is, and must not do so in the name of the virtual address from its own MAC address.
      #expect(try answers(v4, from: "10.0.0.3") && neighbour(v4) == mac4)
      // Its own address stays where it was.
      let own = VirtualAddress(address: IPAddress(v4: 0x0a00_0001), prefixLength: 24, interface: "h0")
      #expect(answers(own, from: "10.0.0.2"))
      #expect(try host.command("ip link show h0").contains(neighbour(own)))
      #expect(try heard() == [mac4, mac6])
    }

    @Test func theyAreThereNoLongerThanTheAddresses() throws {
      configure([v4, v6])
      #expect(try interfaces() == [])
      #expect(table.add([v4, v6]) == [])
      #expect(try interfaces() == ["vmac0", "vmac1"] && announcing() == "2")
      #expect(try host.command("ip link show vmac0").contains("alias baton \(mac4) on h0 index"))
      #expect(table.remove([v4]) == [])
      table.removeIdleInterfaces()
      #expect(try interfaces() == ["vmac1"] && announcing() == "2")
      #expect(table.remove([v6]) == [])
      table.removeIdleInterfaces()
      #expect(try interfaces() == [] && announcing() == "0")
      #expect(table.takeRoutingNews().news == [])
    }

    @Test func idleOnesGoTogetherButNoneThatDrainsOrIsForeign() throws {
      try host.ip(["link add other link h0 type macvlan"])
      configure([v4, v6])
      #expect(table.add([v4, v6]) == [])
      try table.setDraining([v6])
      #expect(table.remove([v4]) == [])
      table.removeIdleInterfaces()
      #expect(try interfaces() == ["other", "vmac1"])
      #expect(table.add([v4]) == [])
      #expect(table.remove([v4, v6]) == [])
      // One that somebody has taken out of the group must go all the same.
      try host.ip(["link set vmac0 group 7"])
      table.removeIdleInterfaces()
      #expect(try interfaces() == ["other"] && announcing() == "0")
    }

    @Test func itsSettingsAreThoseOfTheInterfaceBelow() throws {
      try host.command("sysctl -q -w net.ipv4.conf.h0.accept_local=1")
      configure([v4])
      #expect(table.add([v4]) == [])
      #expect(try host.command("cat /proc/sys/net/ipv4/conf/vmac0/accept_local").hasPrefix("1"))
      #expect(try host.command("cat /proc/sys/net/ipv4/conf/vmac0/arp_ignore").hasPrefix("1"))
    }

    @Test func nothingLeavesWithoutALease() throws {
      configure([v4, v6])
      try installGate()
      #expect(table.add([v4, v6]) == [])
      // What other programs on the host, and the kernel by itself, would send. An address that is added joins a group.
      let provoke = {
        for command in [
          "ip maddr add 01:00:5e:00:00:fb dev vmac0", "ping -c 2 -i 0.2 -w 1 -I vmac0 10.0.0.2",
          "ping -c 2 -i 0.2 -w 1 -I vmac1 ff02::1", "ping -c 2 -i 0.2 -w 1 -I vmac0 224.0.0.1",
          "ip addr add 2001:db8::6/128 dev vmac1", "ip addr del 2001:db8::6/128 dev vmac1",
        ] { _ = try? host.command(command) }
      }
      provoke()
      #expect(!answers(v4, from: "10.0.0.2") && !answers(v6, from: "2001:db8::2"))
      #expect(try heard() == [])
      // That is the gate's doing.
      try gate.begin(for: GateStage.long)
      provoke()
      try waitUntil("the switch hears both") { try heard() == [mac4, mac6] }
    }

    @Test func aHostNeedsNoAddressOfItsOwnThere() throws {
      try host.ip(["addr del 10.0.0.1/24 dev h0"])
      try serve()
      #expect(try answers(v4, from: "10.0.0.2") && neighbour(v4) == mac4)
      #expect(try answers(v4, from: "10.0.0.3") && neighbour(v4) == mac4)
    }

    @Test func aRouterMayHaveItsLinkLocalAddressThere() throws {
      let router = VirtualAddress(address: IPAddress(v6: 0xfe80 << 112 | 5), prefixLength: 64, interface: "h0")
      configure([router])
      try client.ip(["addr add fe80::2/64 dev sw nodad"])
      #expect(table.add([router]) == [])
      #expect((try? client.command("ping -c 1 -w 3 fe80::5%sw")) != nil)
      #expect(try neighbour(router) == mac6)
      #expect(table.remove([router]) == [])
    }

    @Test func whatIsGivenUpIsSilentAtOnce() throws {
      try serve()
      #expect(try answers(v4, from: "10.0.0.2") && answers(v6, from: "2001:db8::2") && heard() == [mac4, mac6])
      // The lease lives on for the other one.
      #expect(table.remove([v4]) == [])
      try client.ip(["link set p0 down", "link set p0 up"])
      try waitUntil("the switch forwards") { try client.command("bridge link show").contains("state forwarding") }
      for interface in ["vmac0", "vmac1"] { _ = try? host.command("ping -c 2 -i 0.2 -w 1 -I \(interface) 224.0.0.1") }
      _ = try? host.command("ping -c 2 -i 0.2 -w 1 -I vmac1 ff02::1")
      #expect(try heard() == [mac6])
      // It may be needed again before it is removed.
      try gate.open([v4], for: GateStage.long)
      #expect(table.add([v4]) == [] && answers(v4, from: "10.0.0.2"))
      table.removeIdleInterfaces()
      #expect(try interfaces() == ["vmac0", "vmac1"] && neighbour(v4) == mac4)
      #expect(table.takeRoutingNews().news == [])
    }

    @Test func routersDoNotConfigureThem() throws {
      try serve()
      // An advertisement of 2001:db8:9::/64 to all nodes (RFC 4861, section 4.2), as a router sends it.
      let prefix: [UInt8] = [3, 4, 64, 0xc0, 0, 0, 0x0e, 0x10, 0, 0, 0x0e, 0x10, 0, 0, 0, 0, 0x20, 1, 0x0d, 0xb8, 0, 9]
      let message: [UInt8] =
        [134, 0, 0, 0, 64, 0, 7, 8, 0, 0, 0, 0, 0, 0, 0, 0] + prefix + [UInt8](repeating: 0, count: 10)
      try client.ip(["addr add fe80::2/64 dev sw nodad"])
      try client.run { try Self.sendToAllNodes(message, on: "sw") }
      // The interface below takes it, which shows that it was good.
      try waitUntil("h0 has an address") { try host.command("ip -6 addr show dev h0").contains("2001:db8:9:") }
      #expect(try !host.command("ip -6 addr show dev vmac1").contains("2001:db8:9:"))
      #expect(try !host.command("ip -6 route show default").contains("vmac"))
    }

    @Test func whatSomebodyChangesIsPutBack() throws {
      try serve()
      for change in [
        "link set vmac0 down", "link set vmac0 address 02:00:00:00:00:09", "link del vmac0", "link set vmac0 name wire",
      ] {
        try host.ip([change])
        // The agent adds them again when it hears of it, and to refresh them.
        #expect(table.add([v4, v6]) == [], "\(change)")
        #expect(try answers(v4, from: "10.0.0.2") && neighbour(v4) == mac4, "\(change)")
      }
      #expect(
        table.takeRoutingNews().news.map { "\($0)" }
          == Array(repeating: "mac \(mac4) on h0 was missing; restored", count: 3)
      )
      try host.ip(["link set h0 down", "link set h0 up"])
      table.reviewRoutes()
      #expect(answers(v4, from: "10.0.0.2"))
    }

    @Test func anotherProcessCleansUp() throws {
      configure([v4, v6])
      #expect(table.add([v4, v6]) == [])
      // Another cluster's, and somebody else's.
      let stranger = VirtualAddress(address: IPAddress(v4: 0x0a00_0007), prefixLength: 24, interface: "h0")
      let other = try host.run { try AddressTable() }
      var plan = RoutingPlan()
      let mac = try #require(HardwareAddress("02:00:5e:10:00:01"))
      plan.interfaces[stranger] = VirtualInterface(parent: "h0", hardwareAddress: mac)
      other.configure(plan)
      #expect(other.add([stranger]) == [])
      try host.ip(["link add link h0 name own address 02:00:00:00:00:07 type macvlan"])
      #expect(try interfaces() == ["vmac0", "vmac1", "vmac2", "own"])

      let guardian = try host.run { try AddressTable() }
      let entries = [mac4, mac6].compactMap { RoutingEntry("mac \($0) on h0") }
      #expect(guardian.withdraw(entries).map(\.entry) == entries)
      #expect(try interfaces() == ["vmac2", "own"] && announcing() == "2")
      #expect(guardian.withdraw(entries).isEmpty)
      #expect(other.remove([stranger]) == [])
      other.removeIdleInterfaces()
      #expect(try interfaces() == ["own"] && announcing() == "0")
    }

    @Test func aNewConfigurationMovesWhatIsHeld() throws {
      #expect(table.add([v4]) == [])
      #expect(try host.command("ip addr show dev h0").contains("10.0.0.5/32"))
      configure([v4])
      #expect(try !host.command("ip addr show dev h0").contains("10.0.0.5/32"))
      #expect(try host.command("ip addr show dev vmac0").contains("10.0.0.5/32"))
      #expect(table.placed([v4]).map(\.interface) == ["vmac0"])
      configure([])
      #expect(try host.command("ip addr show dev h0").contains("10.0.0.5/32"))
      #expect(try interfaces() == [])
    }

    @Test func itIsSaidWhyThereIsNone() throws {
      configure([v4])
      try host.ip(["link add link h0 name own address \(mac4) type macvlan", "link set own up"])
      #expect(table.add([v4]).first.map { "\($0)" }?.contains("another interface on h0 has \(mac4)") == true)
      try host.ip(["link del own", "link add br0 type bridge", "link set h0 master br0"])
      let failure = try #require(table.add([v4]).first)
      #expect("\(failure)".hasPrefix("add 10.0.0.5/24 on h0: EBUSY"), "\(failure)")
      #expect(try interfaces() == [] && announcing() == "0")
    }
  }
}
