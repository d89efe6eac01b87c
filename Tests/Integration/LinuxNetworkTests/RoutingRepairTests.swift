// Routes and rules after somebody has removed, replaced or reordered them, in a real kernel.

import Base
import Glibc
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  /// What is there is compared with what should be.
  @Suite struct RoutingRepairTests {
    let namespace: Namespace
    let table: AddressTable
    private let one: VirtualAddress = .init(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "d0")
    private let two: VirtualAddress = .init(address: IPAddress(v4: 0x0a00_0006), prefixLength: 24, interface: "d0")

    init() throws {
      namespace = try Namespace()
      table = try namespace.run { try AddressTable() }
      try namespace.makePair("d0", "d1")
      try namespace.ip(["link set lo up", "addr add 10.0.0.1/24 dev d0", "addr add 2001:db8::1/64 dev d0 nodad"])
    }

    private func configure(_ first: [String], _ second: [String] = []) throws {
      let groups: [GroupRouting] = try zip([one, two], [first, second]).map { address, texts in
        GroupRouting(addresses: [address], entries: try texts.map { try #require(RoutingEntry($0)) })
      }
      table.configure(RoutingPlan(groups: groups))
    }

    /// The tables of Baton's rules, in the order of their evaluation.
    private func order() throws -> [Int] {
      try namespace.command("ip -4 rule").split(separator: "\n").filter { $0.contains("proto 66") }
        .compactMap { Int($0.split(separator: " ").dropLast(2).last ?? "") }
    }

    private func news() -> [String] { table.takeRoutingNews().news.map { "\($0)" } }

    @Test(arguments: [1, 2, 3])
    func aRuleComesBackToItsPlace(number: Int) throws {
      try configure([
        "rule to 10.1.0.0/16 table 1", "rule from 0.0.0.0/0 iif d0 fwmark 7 table 2", "rule from 10.0.0.5 table 3",
      ])
      #expect(table.add([one]) == [])
      try namespace.ip(["rule del table \(number)"])
      table.reviewRoutes()
      #expect(try order() == [1, 2, 3])
      #expect(news().count == 1)
      table.reviewRoutes()
      #expect(try order() == [1, 2, 3])
      #expect(news() == [])
    }

    @Test func theFileDecidesTheOrderAcrossGroupsAndReloads() throws {
      let rules: [String] = (1...3).map { "rule to 10.\($0).0.0/16 table \($0)" }
      try configure([rules[0], rules[1]], [rules[2]])
      #expect(table.add([two]) == [] && table.add([one]) == [])
      #expect(try order() == [1, 2, 3])
      try configure([rules[1], rules[0]], [rules[2]])
      #expect(try order() == [2, 1, 3])
      #expect(news() == [])
    }

    @Test func aWideRuleBehindANarrowOneComesAndGoesByItself() throws {
      try configure(
        ["rule from 10.0.0.5 to 10.1.2.0/24 table 1", "rule to 10.1.0.0/16 table 2"],
        ["rule from 10.0.0.5 table 1"]
      )
      #expect(table.add([one, two]) == [])
      #expect(try order() == [1, 2, 1])
      #expect(table.remove([two]) == [])
      table.reviewRoutes()
      #expect(try order() == [1, 2])
      #expect(table.add([two]) == [] && table.remove([one, two]) == [])
      #expect(try order() == [])
    }

    @Test func movingAWideRuleLeavesANarrowOneBeforeIt() throws {
      try configure([
        "rule from 10.0.0.5 to 10.1.2.0/24 table 1", "rule to 10.1.0.0/16 table 2", "rule from 10.0.0.5 table 1",
      ])
      #expect(table.add([one]) == [])
      let before: String = try namespace.command("ip -4 rule")
      try namespace.ip(["rule del table 2"])
      table.reviewRoutes()
      #expect(try namespace.command("ip -4 rule") == before)
    }

    @Test(arguments: [("10.1.0.0/16", "10.0.0.3"), ("2001:db8:1::/48", "2001:db8::3")])
    func onlinkIsPartOfARoute(destination: String, router: String) throws {
      try configure(["route \(destination) via \(router) dev d0 onlink"])
      #expect(table.add([one]) == [])
      table.reviewRoutes()
      #expect(news().isEmpty)
      try namespace.ip(["route replace \(destination) via \(router) dev d0 proto 66"])
      table.reviewRoutes()
      #expect(try namespace.command("ip -\(router.contains(":") ? 6 : 4) route show \(destination)").contains("onlink"))
    }

    @Test(arguments: [("10.1.0.0/16", "10.0.0."), ("2001:db8:1::/48", "2001:db8::")])
    func aReplacedRouteIsNoticed(destination: String, net: String) throws {
      let show: String = "ip -\(net.contains(":") ? 6 : 4) route show \(destination)"
      try configure(["route \(destination) via \(net)3 dev d0 mtu 1400"])
      #expect(table.add([one]) == [])
      let before: String = try namespace.command(show)
      for change in ["via \(net)4 mtu 1400", "via \(net)3 mtu 1300", "via \(net)3 dev d0 mtu 1400 onlink"] {
        try namespace.ip(["route replace \(destination) \(change) proto 66"])
        table.reviewRoutes()
        #expect(try namespace.command(show) == before)
        #expect(news().count == 1)
      }

      // Without Baton's tag it is the host's own. No event tells of it, so a refresh has to.
      try namespace.ip(["route replace \(destination) via \(net)4"])
      try waitUntil("the route is missed") {
        table.add([one]) == [] && table.takeRoutingNews().refused.values.map(\.code) == [EEXIST]
      }
      try namespace.ip(["route del \(destination) via \(net)4"])
      table.reviewRoutes()
      #expect(try namespace.command(show) == before)
    }

    // MARK: In front of the host's own route

    private let own = "default via 10.0.0.9 dev d0"
    private let leading = "default via 10.0.0.9 dev d0 proto 66 scope site src 10.0.0.5"

    private func defaults() throws -> [String] {
      try namespace.command("ip -4 route show default").split(separator: "\n")
        .map { $0.split(separator: " ").joined(separator: " ") }
    }

    private func lead() throws {
      try namespace.ip(["route add \(own)"])
      try configure(["route default via 10.0.0.9 src 10.0.0.5"], ["route default via 10.0.0.9 src 10.0.0.6"])
      #expect(table.add([one]) == [])
      table.reviewRoutes()
      #expect(try defaults() == [leading, own])
      #expect(news() == [])
    }

    @Test(arguments: ["release", "reload", "guardian", "successor", "kernel"])
    func theOwnRouteServesAgain(after end: String) throws {
      try lead()
      let entry = try #require(RoutingEntry("route default via 10.0.0.9 src 10.0.0.5"))
      let other = try namespace.run { try AddressTable() }
      switch end {
      case "release": #expect(table.remove([one]) == [])
      case "reload": try configure([])
      case "guardian": #expect(other.withdraw([entry, entry]).count == 1)
      case "successor":
        other.configure(RoutingPlan(groups: [GroupRouting(addresses: [one], entries: [entry])]))
        #expect(other.add([one]) == [])
        #expect(try defaults() == [leading, own])
        #expect(other.remove([one]) == [])
      default: try namespace.ip(["addr del 10.0.0.5/32 dev d0"])
      }
      #expect(try defaults() == [own])
    }

    @Test(
      arguments: [
        ["route del default proto 66"], ["route replace default via 10.0.0.8 proto 66"],
        ["route del default proto 66", "route append default via 10.0.0.8 proto 66"],
        ["route del default proto boot", "route prepend default via 10.0.0.9"],
        ["route del default proto boot", "route replace default via 10.0.0.9"],
      ] as [[String]]
    )
    func aRouteReturnsToTheFront(after changes: [String]) throws {
      try lead()
      try namespace.ip(changes)
      try waitUntil("the route is restored") { table.add([one]) == [] && news().count == 1 }
      #expect(try defaults() == [leading, own])
    }

    @Test(arguments: [true, false])
    func aStaleGatewayDoesNotAlternateTheSource(ownIsFirst: Bool) throws {
      try namespace.ip(["neigh add 10.0.0.9 dev d0 lladdr 02:00:00:00:00:09 nud stale"])
      if ownIsFirst {
        try lead()
      } else {
        try configure(["route default via 10.0.0.9 src 10.0.0.5"])
        #expect(table.add([one]) == [])
        try namespace.ip(["route append \(own)"])
        try waitUntil("the route is restored") { table.add([one]) == [] && news().count == 1 }
      }
      for _ in 1...4 { #expect(try namespace.command("ip route get 203.0.113.5").contains("src 10.0.0.5 ")) }
    }

    @Test func onlyOneGroupGoesInFront() throws {
      try lead()
      #expect(table.remove([one]) == [])
      #expect(table.add([one, two]) == [])
      table.reviewRoutes()
      #expect(try defaults() == [leading, own])
      #expect(table.takeRoutingNews().refused.count == 1)
      #expect(table.remove([one]) == [])
      table.reviewRoutes()
      #expect(try defaults() == [own + " proto 66 scope site src 10.0.0.6", own])
    }

    @Test func inIPv6TheAdvisedMetricGoesInFront() throws {
      try namespace.ip(["route add 2001:db8:1::/48 via 2001:db8::9"])
      try configure(["route 2001:db8:1::/48 via 2001:db8::8"])
      #expect(table.add([one]) == [])
      #expect(news().first?.hasSuffix("`metric` from 1 to 1023") == true)
      try configure(["route 2001:db8:1::/48 via 2001:db8::8 metric 1023"])
      #expect(try namespace.command("ip route get 2001:db8:1::1").contains("via 2001:db8::8 "))
    }

    @Test func groupsDoNotTakeAPlaceFromEachOther() throws {
      try configure(["route 10.1.0.0/16 dev d0"], ["route 10.1.0.0/16 dev d1"])
      #expect(table.add([one, two]) == [])
      #expect(news().count == 1)
      table.reviewRoutes()
      #expect(try namespace.command("ip route show 10.1.0.0/16").contains("dev d0"))
      #expect(news() == [])
    }
  }
}
