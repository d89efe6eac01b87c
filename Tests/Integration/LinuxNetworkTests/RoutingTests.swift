// Routes and rules that go with a group's addresses, in a real kernel.

import Base
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  /// Routes and rules of groups.
  @Suite struct RoutingTests {
    let namespace: Namespace
    let table: AddressTable
    private let v4 = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "d0")
    private let v6 = VirtualAddress(address: IPAddress(v6: 0x2001_0db8 << 96 | 5), prefixLength: 64, interface: "d0")

    init() throws {
      namespace = try Namespace()
      table = try namespace.run { try AddressTable() }
      try namespace.makePair("d0", "d1")
      try namespace.ip(["link set lo up", "addr add 10.0.0.1/24 dev d0", "addr add 2001:db8::1/64 dev d0 nodad"])
    }

    private func configure(_ texts: [String], with addresses: [VirtualAddress]? = nil) throws {
      let entries = try texts.map { try #require(RoutingEntry($0), "\($0)") }
      table.configure(RoutingPlan(groups: [GroupRouting(addresses: addresses ?? [v4, v6], entries: entries)]))
    }

    /// What the kernel has with Baton's tag.
    private func shown() throws -> [String] {
      let commands = ["-4 route show table all", "-6 route show table all", "-4 rule", "-6 rule"]
      return try commands.flatMap { try namespace.command("ip \($0)").split(separator: "\n") }
        .filter { $0.contains("proto 66") }
        .map { $0.split { $0 == " " || $0 == "\t" }.joined(separator: " ") }
    }

    private func news() -> [String] { table.takeRoutingNews().news.map { "\($0)" } }

    @Test func theyComeAndGoWithTheAddresses() throws {
      try configure([
        "route 192.0.2.0/24 dev d0", "route default via 192.0.2.1 src 10.0.0.5 table 100",
        "route 10.1.0.0/16 via 10.0.0.3 metric 50 mtu 1400", "route default via 2001:db8::9 table 1000",
        "rule from 10.0.0.5 table 100",
        "rule from 2001:db8::5 to 2001:db8:1::/48 iif d0 fwmark 7 table 1000 priority 99",
      ])
      #expect(try shown() == [])
      #expect(table.add([v4, v6]) == [])
      #expect(news() == [])
      #expect(
        try shown() == [
          "default via 192.0.2.1 dev d0 table 100 proto 66 src 10.0.0.5",
          "10.1.0.0/16 via 10.0.0.3 dev d0 proto 66 metric 50 mtu 1400",
          "192.0.2.0/24 dev d0 proto 66 scope link",
          "default via 2001:db8::9 dev d0 table 1000 proto 66 metric 1024 pref medium",
          "32765: from 10.0.0.5 lookup 100 proto 66",
          "99: from 2001:db8::5 to 2001:db8:1::/48 fwmark 0x7 iif d0 lookup 1000 proto 66",
        ]
      )
      // One address is enough.
      #expect(table.remove([v4]) == [])
      #expect(try shown().count == 5)
      #expect(table.remove([v6]) == [])
      #expect(try shown() == [])
      #expect(news() == [])
    }

    @Test func whatTheHostHasByItselfStays() throws {
      try namespace.ip([
        "route add 10.1.0.0/16 via 10.0.0.2", "-6 route add 2001:db8:1::/48 via 2001:db8::2",
        "rule add from 10.0.0.5 table 100 priority 32765", "route add 10.2.0.0/16 via 10.0.0.2",
      ])
      let own = { try ["-4 route", "-6 route", "-4 rule"].map { try namespace.command("ip \($0)") } }
      let before = try own()
      try configure([
        "route 10.1.0.0/16 via 10.0.0.3", "route 2001:db8:1::/48 via 2001:db8::3", "rule from 10.0.0.5 table 100",
        // The very same route.
        "route 10.2.0.0/16 via 10.0.0.2",
      ])
      #expect(table.add([v4, v6]) == [])
      let (news, refused) = table.takeRoutingNews()
      // The kernel has room for a rule of each.
      #expect(news.count == 3 && refused.count == 3)
      #expect(
        "\(news[0])".hasPrefix("add route 10.1.0.0/16 via 10.0.0.3: EEXIST (File exists): this host has another route")
      )
      #expect(table.add([v4, v6]) == [])
      #expect(self.news() == [], "it is said once")
      #expect(table.remove([v4, v6]) == [])
      #expect(try own() == before)
      #expect(table.takeRoutingNews().refused == [:])
    }

    @Test func whatSomebodyRemovesIsPutBack() throws {
      try configure([
        "route default via 10.0.0.1 table 100", "rule from 10.0.0.5 table 100", "route default via 2001:db8::9",
      ])
      #expect(table.add([v4, v6]) == [])
      let before = try shown()
      #expect(before.count == 3)
      try namespace.ip(["route flush table 100", "rule del from 10.0.0.5 table 100", "-6 route flush proto 66"])
      #expect(try shown() == [])
      table.reviewRoutes()
      #expect(try shown() == before)
      #expect(news().count == 3)
      // Nothing is gone now.
      table.reviewRoutes()
      #expect(news() == [])
    }

    @Test func anInterfaceThatComesBackHasThemAgain() throws {
      try configure(["route 10.1.0.0/16 via 10.0.0.3", "route 2001:db8:1::/48 dev d0"])
      #expect(table.add([v4]) == [])
      let before = try shown()
      #expect(before.count == 2)
      try namespace.ip(["link set d0 down"])
      table.reviewRoutes()
      let refused = news()
      #expect(refused.count == 2 && refused[0].hasPrefix("add route 10.1.0.0/16 via 10.0.0.3: ENET"), "\(refused)")
      try namespace.ip(["link set d0 up"])
      table.reviewRoutes()
      #expect(try shown() == before)
      #expect(news() == ["route 10.1.0.0/16 via 10.0.0.3 was added", "route 2001:db8:1::/48 dev d0 was added"])
    }

    @Test func aNewConfigurationChangesThemInPlace() throws {
      try configure(["route 10.1.0.0/16 via 10.0.0.3", "route 10.2.0.0/16 via 10.0.0.3"])
      #expect(table.add([v4]) == [])
      try configure(["route 10.1.0.0/16 via 10.0.0.4", "rule from 10.0.0.5 table 100"])
      #expect(
        try shown() == ["10.1.0.0/16 via 10.0.0.4 dev d0 proto 66", "32765: from 10.0.0.5 lookup 100 proto 66"]
      )
      table.configure(RoutingPlan())
      #expect(try shown() == [])
      #expect(news() == [])
    }

    @Test func anAddressMayBringNoRouteToItsNetwork() throws {
      let other = VirtualAddress(address: IPAddress(v4: 0x0a09_0005), prefixLength: 24, interface: "d0")
      table.configure(RoutingPlan(withoutPrefixRoute: [other]))
      #expect(table.add([other]) == [])
      #expect(try shown() == [])
      table.configure(RoutingPlan())
      #expect(try shown() == ["10.9.0.0/24 dev d0 proto 66 scope link src 10.9.0.5 metric 4294967295"])
      table.configure(RoutingPlan(withoutPrefixRoute: [other]))
      #expect(try shown() == [])
    }

    @Test func severalGroupsMayHaveTheSameOne() throws {
      let entries = [try #require(RoutingEntry("route default via 10.0.0.3 table 100"))]
      table.configure(RoutingPlan(groups: [v4, v6].map { GroupRouting(addresses: [$0], entries: entries) }))
      #expect(table.add([v4, v6]) == [] && table.remove([v4]) == [])
      #expect(try shown().count == 1)
      #expect(table.remove([v6]) == [])
      #expect(try shown() == [])
    }

    @Test func anotherProcessTakesOverOrCleansUp() throws {
      let texts = ["route 10.1.0.0/16 via 10.0.0.3", "rule from 10.0.0.5 table 100", "route 10.2.0.0/16 via 10.0.0.3"]
      let entries = texts.compactMap { RoutingEntry($0) }
      try configure(Array(texts.prefix(2)))
      #expect(table.add([v4]) == [])
      try namespace.ip(["route add 10.2.0.0/16 via 10.0.0.3"])
      let successor = try namespace.run { try AddressTable() }
      successor.configure(RoutingPlan(groups: [GroupRouting(addresses: [v4], entries: Array(entries.prefix(2)))]))
      #expect(successor.add([v4]) == [])
      #expect(successor.takeRoutingNews().news == [])
      #expect(try shown().count == 2)

      let guardian = try namespace.run { try AddressTable() }
      let removed = guardian.withdraw(entries)
      #expect(removed.map(\.entry) == [entries[1], entries[0]] && removed.allSatisfy { $0.cause == nil })
      #expect(try shown() == [])
      #expect(try namespace.command("ip route show 10.2.0.0/16") != "")
      #expect(guardian.withdraw(entries).isEmpty)
    }
  }
}
