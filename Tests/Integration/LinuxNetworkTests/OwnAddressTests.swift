// Virtual addresses beside the host's own: neither depends on the other, whatever came first and whatever the interface is called.

import Base
import CLinux
import Glibc
import System
import Testing

@testable import LinuxNetwork

extension KernelTests.AddressTableTests {
  private func shown() throws -> [String] {
    try namespace.shownAddresses(of: "d0").map { "\($0.local)/\($0.prefixlen)" }
  }

  /// Has the kernel remove secondary addresses with their primary one, or not.
  private func promoteSecondaries(_ isOn: Bool) throws {
    for name in ["all", "d0"] { try turn("ipv4/conf/\(name)/promote_secondaries", on: isOn) }
  }

  private func turn(_ setting: String, on isOn: Bool) throws {
    try namespace.run {
      let file = open("/proc/sys/net/\(setting)", O_WRONLY | O_CLOEXEC)
      try #require(file >= 0 && write(file, isOn ? "1" : "0", 1) == 1)
      close(file)
    }
  }

  @Test(arguments: [true, false], [true, false])
  func anOwnAddressOfTheSubnetStaysWithItsRoute(isFirst: Bool, promotes: Bool) throws {
    try promoteSecondaries(promotes)
    if isFirst { try namespace.ip(["addr add 10.0.0.1/24 dev d0"]) }
    #expect(table.add([v4]) == [])
    if !isFirst { try namespace.ip(["addr add 10.0.0.1/24 dev d0"]) }
    #expect(try namespace.command("ip route get 10.0.0.9").contains("src 10.0.0.1 "))
    #expect(table.remove([v4]) == [])
    #expect(try shown() == ["10.0.0.1/24"])
    #expect(try namespace.command("ip route show dev d0").hasPrefix("10.0.0.0/24 proto kernel"))

    // And the other way round.
    #expect(table.add([v4]) == [])
    try namespace.ip(["addr del 10.0.0.1/24 dev d0"])
    #expect(try shown() == ["10.0.0.5/32"])
  }

  @Test func whatTheHostHasByItselfIsNeverTakenAway() throws {
    try namespace.ip(["addr add 10.0.0.5/24 dev d0", "addr add 2001:db8::5/64 dev d0 nodad"])
    #expect(table.remove([v4, v6]) == [])
    #expect(try shown() == ["10.0.0.5/24", "2001:db8::5/64"])
    let failure = try #require(table.add([v6]).first)
    #expect(
      failure.cause.code == EEXIST && failure.description.hasSuffix("the address is already configured outside Baton")
    )
    #expect(table.add([v4]) == [] && table.remove([v4, v6]) == [])
    #expect(try shown() == ["10.0.0.5/24", "2001:db8::5/64"])
    #expect(try table.addresses().allSatisfy { !$0.isOurs })
  }

  @Test func aDHCPLeaseThatLooksLikeBatonsStays() throws {
    for address in ["10.0.0.5/32", "2001:db8::5/128 nodad"] {
      try namespace.ip(["addr add \(address) dev d0 noprefixroute valid_lft 3000 preferred_lft 3000"])
    }
    #expect(table.add([v4, v6]).map(\.cause.code) == [EEXIST, EEXIST])
    #expect(table.remove([v4, v6]) == [])
    #expect(try shown() == ["10.0.0.5/32", "2001:db8::5/128"])
  }

  @Test(arguments: [true, false])
  func whatIsLeftWithAShortPrefixGoesAlone(promotes: Bool) throws {
    try promoteSecondaries(promotes)
    let index = try #require(try table.links().first { $0.name == "d0" }?.index)
    let former = InstalledAddress(
      address: v4.address,
      prefixLength: 24,
      interface: "d0",
      interfaceIndex: index,
      flags: [],
      protocolTag: 0,
      lifetime: nil
    )
    try namespace.run {
      var socket = try NetlinkSocket()
      let outcomes = socket.perform(count: 1) { _ throws(Errno) in
        try AddressRequest(former).add(lifetime: .seconds(30), isKnown: false)
      }
      #expect(outcomes == [nil])
    }
    // Now its secondary, which the kernel may remove with it.
    try namespace.ip(["addr add 10.0.0.1/24 dev d0", "addr add 10.0.0.2/24 dev d0"])
    #expect(table.remove([v4]) == [])
    #expect(try shown() == ["10.0.0.1/24", "10.0.0.2/24"])
    #expect(try namespace.command("ip route get 10.0.0.9").contains("src 10.0.0.1 "))
  }

  @Test func anAddressGoesWhateverItsInterfaceIsCalledByThen() throws {
    #expect(table.add([v4, v6]) == [])
    try namespace.ip(["link set d0 name renamed0"])
    #expect(table.remove([v4, v6]) == [])
    #expect(try table.addresses() == [])

    // Another process knows nothing but the address.
    try namespace.ip(["link set renamed0 name d0"])
    #expect(table.add([v4, v6]) == [])
    try namespace.ip(["link set d0 name renamed0"])
    let guardian = try namespace.run { try AddressTable() }
    #expect(guardian.remove([v4, v6]) == [])
    #expect(try table.addresses() == [])
  }

  @Test(arguments: ["lan0", "enx0123456789ab-behind-the-switch"])
  func anAlternativeNameIsAName(name: String) throws {
    try namespace.ip(["link property add dev d0 altname \(name)"])
    let address = VirtualAddress(address: v4.address, prefixLength: 24, interface: name)
    // A name that is too long for the old calls is looked up anew, in the network of the calling thread.
    #expect(try namespace.run { table.add([address]) } == [])
    #expect(try shown() == ["10.0.0.5/32"])
    #expect(try table.links().first { $0.name == "d0" }?.names == ["d0", name])
    #expect(try namespace.run { table.remove([address]) } == [])
    #expect(try shown() == [])
  }

  @Test func aSubnetWithoutAnOwnAddressIsReachedForAsLongAsItHasAVirtualOne() throws {
    let other = VirtualAddress(address: IPAddress(v4: 0x0a00_0006), prefixLength: 24, interface: "d0")
    let route = { (family: Int) in try namespace.command("ip -\(family) route show dev d0 proto 66") }
    #expect(table.add([v4, other, v6], lifetime: .seconds(30)) == [])
    #expect(try route(4).contains("10.0.0.0/24 scope link src 10.0.0.5 metric 4294967295"))
    #expect(try route(6).contains("2001:db8::/64 metric 4294967295"))
    #expect(table.remove([v4]) == [])
    #expect(try route(4).contains("10.0.0.0/24 scope link src 10.0.0.6"))

    // With an address of its own the host needs no other way.
    try namespace.ip(["addr add 10.0.0.1/24 dev d0"])
    table.reviewRoutes()
    #expect(try route(4) == "")
    try namespace.ip(["addr del 10.0.0.1/24 dev d0"])
    table.reviewRoutes()
    #expect(try route(4).contains("10.0.0.0/24"))
    #expect(table.remove([other, v6]) == [])
    #expect(try route(4) == "" && route(6) == "")
  }

  @Test func anInterfaceTellsWhetherItMayHaveIPv6() throws {
    let hasIPv6 = { try table.links().first { $0.name == "d0" }?.hasIPv6 }
    #expect(try hasIPv6() == true)
    try turn("ipv6/conf/d0/disable_ipv6", on: true)
    #expect(try hasIPv6() == false)

    // The kernel says only that it was switched on again.
    var monitor = try namespace.run { try NetworkMonitor(NetworkScope(names: ["d0"])).boxed() }.take()
    try turn("ipv6/conf/d0/disable_ipv6", on: false)
    var heard: [Bool] = []
    while !heard.contains(true) {
      var watched = pollfd(fd: monitor.descriptor, events: Int16(POLLIN), revents: 0)
      try #require(poll(&watched, 1, 5_000) == 1, "heard within 5 s: \(heard)")
      for case .link(let link) in try monitor.readEvents() where link.name == "d0" { heard.append(link.hasIPv6) }
    }
  }
}
