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

    @Test func besideANodeAddressOfAnotherSubnetAVIPIsTheSourceOnlyTowardsItsOwn() throws {
      try namespace.ip(["addr add 192.0.2.1/24 dev d0"])
      #expect(table.add([second, first, v6]) == [])
      try namespace.ip(["route add default via 10.0.0.254", "route add 203.0.113.0/24 dev d0"])
      let sources = [
        "10.0.0.9": "10.0.0.6", "198.51.100.1": "10.0.0.6", "192.0.2.2": "192.0.2.1", "203.0.113.1": "192.0.2.1",
      ]
      for _ in 1...2 {
        #expect(try shown() == ["192.0.2.1/24", "10.0.0.6/24", "10.0.0.5/32", "2001:db8::5/64"])
        for (destination, source) in sources {
          #expect(try namespace.command("ip route get \(destination)").contains("src \(source) "))
        }
        try namespace.ip(["addr del 192.0.2.1/24 dev d0", "addr add 192.0.2.1/24 dev d0"])
        table.reviewRoutes()
      }
      #expect(table.remove([first, second, v6]) == [])
      #expect(try shown() == ["192.0.2.1/24"])
    }

    @Test func noPrefixIsKeptInTheSubnetOfANodeAddressThatIsAway() throws {
      configure(node: IPAddress(v4: 0x0a00_0001))
      #expect(table.add([first]) == [])
      table.reviewRoutes()
      #expect(try shown() == ["10.0.0.5/32"])
    }

    private func plan(label: String?, isPreferred: Bool) -> RoutingPlan {
      var plan = RoutingPlan()
      plan.prefixed = [first, v6]
      plan.options[first.identity] = AddressOptions(label: label)
      plan.options[v6.identity] = AddressOptions(isPreferred: isPreferred)
      return plan
    }

    private func expectOptions(label: String, isPreferred: Bool) throws {
      let ours = try table.addresses().filter(\.isOurs)
      #expect(ours.map(\.label) == [label, nil])
      #expect(ours.last?.flags.contains(.deprecated) == !isPreferred)
      #expect(ours.allSatisfy { $0.lifetime != nil })
    }

    @Test func optionsSurviveChangesOfPrefixAndOrder() throws {
      try namespace.ip(["addr add 2001:db8::1/64 dev d0 nodad"])
      table.configure(plan(label: "d0:dns", isPreferred: true))
      #expect(table.add([first, v6], lifetime: .seconds(300)) == [])
      try expectOptions(label: "d0:dns", isPreferred: true)
      for change in ["add 192.0.2.1/24", "add 10.0.0.1/24", "del 10.0.0.1/24", "del 2001:db8::1/64"] {
        try namespace.ip(["addr \(change) dev d0"])
        table.reviewRoutes()
        try expectOptions(label: "d0:dns", isPreferred: true)
      }
      let guardian = try namespace.run { try AddressTable() }
      #expect(guardian.remove([first, v6]) == [])
      #expect(try shown() == ["192.0.2.1/24"])
    }

    @Test(arguments: [true, false], [true, false])
    func optionsChangeWithoutAGap(byRestart: Bool, isAlone: Bool) throws {
      if !isAlone { try addOwnAddress() }
      #expect(table.add([first, v6], lifetime: .seconds(300)) == [])
      // The kernel would delete this route if the VIP were missing for a moment.
      try namespace.ip(["route add 203.0.113.0/24 dev d0 src 10.0.0.5"])
      for label in ["d0:dns", "web", nil] as [String?] {
        let agent: AddressTable = try byRestart ? namespace.run { try AddressTable() } : table
        agent.configure(plan(label: label, isPreferred: label != nil))
        #expect(agent.add([first, v6], lifetime: .seconds(300)) == [])
        try expectOptions(label: label ?? "d0", isPreferred: label != nil)
        #expect(try namespace.command("ip route show 203.0.113.0/24") != "")
      }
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
