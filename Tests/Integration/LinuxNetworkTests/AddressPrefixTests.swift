// A VIP keeps its prefix where it is the host's only address in its subnet, and no other address ever goes with it.

import Base
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct AddressPrefixTests {
    private let namespace: Namespace
    private let table: AddressTable
    private let first = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "d0")
    private let second = VirtualAddress(address: IPAddress(v4: 0x0a00_0006), prefixLength: 24, interface: "d0")
    private let v6 = VirtualAddress(address: IPAddress(v6: 0x2001_0db8 << 96 | 5), prefixLength: 64, interface: "d0")

    init() throws {
      namespace = try Namespace()
      try namespace.makePair("d0", "d1")
      table = try namespace.run { try AddressTable() }
      try promoteSecondaries(false)
      configure(node: IPAddress(v4: 0xc000_0201))
    }

    private func configure(node: IPAddress) {
      var plan = RoutingPlan()
      (plan.prefixed, plan.nodeAddresses) = ([first, second, v6], [node])
      table.configure(plan)
    }

    private func promoteSecondaries(_ isOn: Bool) throws {
      for name in ["all", "d0"] {
        _ = try namespace.command("sysctl -qw net.ipv4.conf.\(name).promote_secondaries=\(isOn ? 1 : 0)")
      }
    }

    private func shown() throws -> [String] {
      try namespace.shownAddresses(of: "d0").map { "\($0.local)/\($0.prefixlen)" }
    }

    /// What a DHCP client does.
    private func addOwnAddress() throws {
      try namespace.ip(["addr add 10.0.0.1/24 dev d0", "route add default via 10.0.0.254 dev d0 src 10.0.0.1"])
    }

    private func hasOwnRoutes() throws -> Bool {
      try ["10.0.0.9", "198.51.100.1"].allSatisfy {
        try namespace.command("ip route get \($0)").contains("src 10.0.0.1 ")
      }
    }

    @Test func oneVIPOfASubnetHasThePrefixAndPassesItOn() throws {
      #expect(
        table.add([first, v6], lifetime: .seconds(30)) == [] && table.add([second], lifetime: .seconds(30)) == []
      )
      #expect(table.add([second, first, v6], lifetime: .seconds(30)) == [])
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.5/24", "10.0.0.6/32", "2001:db8::5/64"])
      #expect(table.remove([first]) == [])
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.6/24", "2001:db8::5/64"])
      #expect(try table.addresses().allSatisfy { $0.isOurs && $0.lifetime != nil })
      #expect(table.remove([second, v6]) == [])
      #expect(try shown() == [])
      #expect(try namespace.command("ip -4 route show table all dev d0") == "")
    }

    @Test(arguments: [true, false])
    func thePrefixGivesWayToAnOwnAddressAndReturns(promotes: Bool) throws {
      try promoteSecondaries(promotes)
      #expect(table.add([first]) == [])
      try addOwnAddress()
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.1/24", "10.0.0.5/32"])
      #expect(try hasOwnRoutes())
      try namespace.ip(["addr del 10.0.0.1/24 dev d0"])
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.5/24"])
    }

    @Test(arguments: [true, false])
    func anOwnAddressThatWasNotNoticedSurvivesTheRemoval(byGuardian: Bool) throws {
      #expect(table.add([first, second, v6]) == [])
      try addOwnAddress()
      let remover: AddressTable = try byGuardian ? namespace.run { try AddressTable() } : table
      #expect(remover.remove([first, second, v6]) == [])
      #expect(try shown() == ["10.0.0.1/24"])
      #expect(try hasOwnRoutes())
    }

    @Test func anIPv6VIPGetsThePrefixOnceItIsAloneAndThenKeepsIt() throws {
      try namespace.ip(["addr add 2001:db8::1/64 dev d1 nodad"])
      #expect(table.add([v6]) == [])
      #expect(try shown() == ["2001:db8::5/128"])
      for change in ["addr del 2001:db8::1/64 dev d1", "addr add 2001:db8::1/64 dev d1 nodad"] {
        try namespace.ip([change])
        table.reviewRoutes()
        #expect(try shown() == ["2001:db8::5/64"])
      }
      #expect(table.remove([v6]) == [])
      #expect(try shown() == [])
    }

    @Test func noPrefixIsKeptBesideANodeAddressThatIsAwayForAMoment() throws {
      try namespace.ip(["addr add 192.0.2.1/24 dev d0"])
      #expect(table.add([first, v6]) == [])
      try namespace.ip(["addr del 192.0.2.1/24 dev d0"])
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.5/32", "2001:db8::5/128"])

      // This one has never been seen, but belongs into the subnet.
      configure(node: IPAddress(v4: 0x0a00_0001))
      table.reviewRoutes()
      #expect(try shown().first == "10.0.0.5/32")
    }

    @Test func hostAddressesOfAnEarlierAgentAreTakenOver() throws {
      let earlier: AddressTable = try namespace.run { try AddressTable() }
      #expect(earlier.add([first, v6]) == [] && table.add([first, v6]) == [])
      #expect(try shown() == ["10.0.0.5/24", "2001:db8::5/64"])
      #expect(table.remove([first, v6]) == [])
      #expect(try shown() == [])
    }

    @Test func anotherClustersVIPIsNoSecondary() throws {
      let other: AddressTable = try namespace.run { try AddressTable() }
      var plan = RoutingPlan()
      plan.prefixed = [second]
      other.configure(plan)
      #expect(other.add([second]) == [] && table.add([first]) == [])
      table.reviewRoutes()
      other.reviewRoutes()
      #expect(try shown() == ["10.0.0.6/24", "10.0.0.5/32"])
    }
  }
}
