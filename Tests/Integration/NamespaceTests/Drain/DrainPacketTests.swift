// Tests which packets pass on the link during a drain.

import Drill
import Testbed
import Testing

@Suite("Packets during a drain", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainPacketTests {
  private static let (v4, v6): (String, String) = (DaemonPlan.drainedAddresses[0], DaemonPlan.drainedAddresses[1])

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
    try Cluster.draining({ $0.virtualRouter = virtualRouter }) { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      let networkSwitch: String = pair.lab.networkSwitch.namespace
      try pair.lab.shell(in: networkSwitch, "nft '\(Self.forbidden)'")
      // Both have to ask again: the client for the VIPs, and alpha for the client.
      for namespace in [pair.lab.clientNamespace, pair.alpha.namespace] {
        try pair.lab.shell(in: namespace, "ip neighbour flush all")
      }
      for address in DaemonPlan.drainedAddresses {
        try pair.lab.shell(in: pair.lab.clientNamespace, "ping -c 1 -W 5 \(address)")
      }
      try pair.expectAlive(old + pair.connect(to: pair.beta))
      for address in DaemonPlan.drainedAddresses {
        try pair.lab.shell(
          in: pair.lab.clientNamespace,
          "ip neighbour replace \(address) lladdr \(pair.alpha.hardwareAddress) dev eth0"
        )
        #expect(throws: DrillError.self) {
          try pair.lab.shell(in: pair.lab.clientNamespace, "ping -c 1 -W 0.2 \(address)")
        }
      }
      let rules: [Substring] = try pair.lab.shell(in: networkSwitch, "nft list table bridge seen").split(
        separator: "\n"
      )
      #expect(rules.count { $0.contains("packets 0 ") } == 6, "\(rules.joined(separator: "\n"))")
    }
  }

  @Test(
    "A router's ICMP errors reach the draining host, which then sends smaller segments",
    arguments: [nil, 51] as [Int?]
  )
  func pathMTU(virtualRouter: Int?) throws {
    try Cluster.draining({ $0.virtualRouter = virtualRouter }) { pair in
      let far: String = try pair.lab.addHost("far", number: 10, address: "10.77.0.20").namespace
      try pair.lab.shell(
        in: pair.lab.clientNamespace,
        """
        sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
        ip link add out0 up type veth peer name in0 netns \(far)
        ip address add 10.75.0.1/24 dev out0; ip address add 2001:db8:1::1/64 dev out0 nodad
        ip route add 10.75.0.2 dev out0 mtu lock 1280; ip route add 2001:db8:1::2 dev out0 mtu lock 1280
        """
      )
      try pair.lab.shell(
        in: far,
        """
        sysctl -qw net.ipv6.conf.all.disable_ipv6=0; ip link set eth0 down; ip link set in0 up
        ip address add 10.75.0.2/24 dev in0; ip address add 2001:db8:1::2/64 dev in0 nodad
        ip route add default via 10.75.0.1; ip route add default via 2001:db8:1::1
        """
      )
      for host in pair.hosts {
        try pair.lab.shell(
          in: host.namespace,
          "ip route add 10.75.0.2 via 10.77.0.9; ip route add 2001:db8:1::2 via 2001:db8::9"
        )
      }
      let old: [Connection] = try pair.connect(to: pair.alpha, from: far)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      for connection in try old + pair.connect(to: pair.beta, from: far) { #expect(connection.answers(bytes: 10_000)) }
      for address in ["10.75.0.2", "2001:db8:1::2"] {
        #expect(try pair.ip(pair.alpha.namespace, "route", "get", address).contains("mtu 1280"))
      }
    }
  }

  @Test(
    "Under load, moves break no connection and lose no SYN",
    arguments: DaemonPlan.drainedAddresses,
    [nil, 51] as [Int?]
  )
  func load(address: String, virtualRouter: Int?) throws {
    try Cluster.draining(size: 3, { $0.virtualRouter = virtualRouter }) { pair in
      let traffic = try Load(.mixed(to: address), in: pair)
      let masters: [Host] = [0, 1, 2, 0, 2, 1, 0, 1, 0, 2, 0].map { pair.hosts[$0] }
      for (move, (master, successor)) in zip(masters, masters.dropFirst()).enumerated() {
        // At first drains overlap. Later each successor begins without the VIPs.
        if move > 5 { try pair.wait(for: "the drain to end") { !pair.hasAddresses(successor) } }
        MonotonicClock.sleep(for: .milliseconds(200))
        try pair.handOver(from: master, to: successor)
      }
      let outcome: LoadOutcome = try traffic.outcome()
      #expect(outcome.isFlawless, "\(outcome.summary) \(outcome.failures)")
      for host in pair.hosts.dropFirst() { try pair.awaitEndOfDrain(on: host) }
    }
  }
}
