// IPv6 behind a virtual MAC address, on hosts whose defaults are against it.

import Base
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  /// The interface of a virtual MAC address does not depend on `net.ipv6.conf.default`.
  @Suite struct VirtualIPv6Tests {
    let host: Namespace
    let client: Namespace
    let table: AddressTable

    init() throws {
      let pair = try JoinedNamespaces()
      (host, client) = (pair.host, pair.peer)
      table = try host.run { try AddressTable() }
      try host.ip(["link set lo up", "addr add fe80::1/64 dev h0 nodad"])
      try client.ip(["addr add fe80::2/64 dev p0 nodad"])
    }

    /// Serves fe80::a1, fe80::a2 and so on, each at a MAC address of its own.
    private func serve(_ count: UInt8, prefixLength: Int) throws {
      var plan = RoutingPlan()
      for number in 1...count {
        let address = IPAddress(v6: 0xfe80 << 112 | UInt128(0xa0 + number))
        plan.interfaces[VirtualAddress(address: address, prefixLength: prefixLength, interface: "h0")] =
          VirtualInterface(parent: "h0", hardwareAddress: HardwareAddress(virtualRouter: number, .v6))
      }
      table.configure(plan)
      // /proc/sys/net is that of the calling thread.
      #expect(try host.run { table.add(Array(plan.interfaces.keys), lifetime: .seconds(600)) } == [])
    }

    private func answers(_ address: String) -> Bool { (try? client.command("ping -c 1 -w 3 \(address)%p0")) != nil }

    @Test(arguments: [64, 128])
    func linkLocalAddressesAnswerOnEveryInterface(prefixLength: Int) throws {
      try serve(2, prefixLength: prefixLength)
      #expect(answers("fe80::a1") && answers("fe80::a2"))
    }

    @Test func theHostsDefaultsDoNotCount() throws {
      for setting in ["all.forwarding=1", "default.forwarding=0", "default.accept_ra=2", "default.disable_ipv6=1"] {
        try host.command("sysctl -q -w net.ipv6.conf.\(setting)")
      }
      try serve(1, prefixLength: 64)
      #expect(answers("fe80::a1"))
      #expect(try host.command("sysctl -n net.ipv6.conf.vmac0.forwarding net.ipv6.conf.vmac0.accept_ra") == "1\n0\n")
      #expect(try host.command("ip -o -6 addr show dev vmac0").split(separator: "\n").count == 1)
    }
  }
}
