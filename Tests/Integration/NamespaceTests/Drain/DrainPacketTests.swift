// What passes on the link during a drain, and what does not.

import Drill
import Testbed
import Testing

@Suite("Packets during a drain", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainPacketTests {
  private static let (v4, v6): (String, String) = (DrainLab.addresses[0], DrainLab.addresses[1])

  /// Counts on the switch what alpha must not send, and what beta must not pass on to it.
  private static let forbidden: String = """
    table bridge seen { chain frames { type filter hook prerouting priority 0;
      iifname alpha0 ether saddr 00:00:5e:00:00:00/32 counter;
      iifname alpha0 arp saddr ip \(v4) counter;
      iifname alpha0 ip saddr \(v4) meta l4proto != tcp counter;
      iifname alpha0 ip6 saddr \(v6) meta l4proto != tcp counter;
      iifname beta0 ip daddr \(v4) meta l4proto != tcp counter;
      iifname beta0 ip6 daddr \(v6) meta l4proto != tcp counter;
    }; }
    """

  @Test("A draining host sends nothing but TCP from a VIP, and only TCP is passed on", arguments: [nil, 51] as [Int?])
  func silence(virtualRouter: Int?) throws {
    try DrainLab.settled({ $0.virtualRouter = virtualRouter }) { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      let networkSwitch: String = lab.pair.lab.networkSwitch.namespace
      try lab.shell(networkSwitch, "nft '\(Self.forbidden)'")
      // Both have to ask again: the client for the VIPs, and alpha for the client.
      for namespace in [lab.client, lab.alpha.namespace] { try lab.shell(namespace, "ip neighbour flush all") }
      for address in DrainLab.addresses { try lab.shell(lab.client, "ping -c 1 -W 5 \(address)") }
      try lab.expectAlive(old + lab.connect(to: lab.beta))
      for address in DrainLab.addresses {
        try lab.shell(lab.client, "ip neighbour replace \(address) lladdr \(lab.alpha.hardwareAddress) dev eth0")
        #expect(throws: DrillError.self) { try lab.shell(lab.client, "ping -c 1 -W 0.2 \(address)") }
      }
      let rules: [Substring] = try lab.shell(networkSwitch, "nft list table bridge seen").split(separator: "\n")
      #expect(rules.count { $0.contains("packets 0 ") } == 6, "\(rules.joined(separator: "\n"))")
    }
  }

  @Test(
    "A router's ICMP errors reach the draining host, which then sends smaller segments",
    arguments: [nil, 51] as [Int?]
  )
  func pathMTU(virtualRouter: Int?) throws {
    try DrainLab.settled({ $0.virtualRouter = virtualRouter }) { lab in
      let far: String = try lab.pair.lab.addHost("far", number: 10, address: "10.77.0.20").namespace
      try lab.shell(
        lab.client,
        """
        sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        ip link add out0 up type veth peer name in0 netns \(far)
        ip address add 10.75.0.1/24 dev out0; ip address add 2001:db8:1::1/64 dev out0 nodad
        ip route add 10.75.0.2 dev out0 mtu lock 1280; ip route add 2001:db8:1::2 dev out0 mtu lock 1280
        """
      )
      try lab.shell(
        far,
        """
        sysctl -qw net.ipv6.conf.all.disable_ipv6=0; ip link set eth0 down; ip link set in0 up
        ip address add 10.75.0.2/24 dev in0; ip address add 2001:db8:1::2/64 dev in0 nodad
        ip route add default via 10.75.0.1; ip route add default via 2001:db8:1::1
        """
      )
      for host in lab.pair.lab.hosts {
        try lab.shell(
          host.namespace,
          "ip route add 10.75.0.2 via 10.77.0.9; ip route add 2001:db8:1::2 via 2001:db8::9"
        )
      }
      let old: [IdleConnection] = try lab.connect(to: lab.alpha, from: far)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      for connection in try old + lab.connect(to: lab.beta, from: far) { #expect(connection.answers(bytes: 10_000)) }
      for address in ["10.75.0.2", "2001:db8:1::2"] {
        #expect(try lab.pair.ip(lab.alpha.namespace, "route", "get", address).contains("mtu 1280"))
      }
    }
  }

  @Test("Under load, moves break no connection and lose no SYN", arguments: DrainLab.addresses, [nil, 51] as [Int?])
  func load(address: String, virtualRouter: Int?) throws {
    try DrainLab.settled(size: 3, { $0.virtualRouter = virtualRouter }) { lab in
      let traffic = try Traffic(to: address, in: lab.pair.lab)
      let masters: [Host] = [0, 1, 2, 0, 2, 1, 0, 1, 0, 2, 0].map { lab.pair.lab.hosts[$0] }
      for (move, (master, successor)) in zip(masters, masters.dropFirst()).enumerated() {
        // At first drains overlap. Later each successor begins without the VIPs.
        if move > 5 { try lab.pair.wait(for: "the drain to end") { !lab.hasAddresses(successor) } }
        MonotonicClock.sleep(for: .milliseconds(200))
        try lab.handOver(from: master, to: successor)
      }
      let outcome: Traffic.Outcome = try traffic.finish()
      #expect(outcome.isFlawless, "\(outcome.summary) \(outcome.failures)")
      for host in lab.pair.lab.hosts.dropFirst() { try lab.awaitEndOfDrain(on: host) }
    }
  }
}
