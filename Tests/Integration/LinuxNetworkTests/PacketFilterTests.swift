// Real rule sets of nft and of both iptables backends, evaluated for the packets of clients.

import Base
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct PacketFilterTests {
    private static let request = TrialPacket.request(
      to: IPAddress(v4: 0x0a00_0005),
      port: 80,
      over: .tcp,
      on: "d0",
      nodes: [IPAddress(v4: 0x0a00_0002)]
    )

    private func obstacle(to packet: TrialPacket, in namespace: Namespace) throws -> PacketFilter.Obstacle? {
      try namespace.run { try PacketFilter().obstacle(to: packet) }
    }

    @Test func `a chain of nft is an obstacle only if no rule may accept the client`() throws {
      let namespace = try Namespace()
      try namespace.makePair("d0", "d1")
      let closed = [
        "ct state established,related accept", "ct state vmap { established : accept, invalid : drop }",
        "ct status dnat accept", "tcp dport { 22, 443 } accept", "tcp dport { 22, 70-79, 81-90 } accept",
        "tcp dport != 70-90 accept", "udp dport 80 accept", "iif lo accept", "iifname d1 accept",
        "ip saddr 10.0.0.2 accept", "ip saddr 127.0.0.0/8 accept", "ip daddr 10.0.0.8/29 accept",
        "limit rate 1/second log", "tcp flags ack accept", "meta pkttype multicast accept", "ip dscp set cs1",
        "meta protocol ip6 accept", "meta protocol != ip accept", "meta protocol vmap { ip : drop, ip6 : accept }",
      ]
      let open = [
        "ct state new accept", "ct state vmap { new : accept, invalid : drop }", "tcp dport { 22, 80 } accept",
        "tcp dport { 22, 70-80 } accept", "tcp dport != { 22, 443 } accept", "iif d0 accept",
        "ip daddr 10.0.0.4/30 accept", "meta pkttype host accept",
        "meta protocol ip accept", "meta protocol vmap { ip : accept, ip6 : drop }",
        "ip saddr 192.0.2.0/24 accept", "meta mark 1 accept", "tcp dport 80 limit rate 1/second accept",
        "ip daddr . tcp dport { 10.0.0.5 . 80 } accept",
      ]
      for rule in closed + open {
        try namespace.command(
          "nft flush ruleset ; add table inet t ; add chain inet t c { type filter hook input priority 0 ; policy drop ; } ; "
            + "add rule inet t c \(rule)"
        )
        #expect(try (obstacle(to: Self.request, in: namespace) != nil) == closed.contains(rule), "\(rule)")
      }
    }

    @Test(arguments: ["iptables-nft", "iptables-legacy"])
    func `so is a chain of iptables`(tool: String) throws {
      let namespace = try Namespace()
      let closed = [
        "-m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT", "-m state --state ESTABLISHED -j ACCEPT",
        "-p tcp --dport 22 -j ACCEPT", "-p tcp ! --dport 80 -j ACCEPT", "-p udp --dport 80 -j ACCEPT",
        "-i lo -j ACCEPT",
        "-p tcp -m multiport --dports 22,70:79,81 -j ACCEPT", "-s 10.0.0.2 -j ACCEPT", "-p tcp ! --syn -j ACCEPT",
        "-j LOG",
        "-j RETURN", "-j REJECT", "-m pkttype --pkt-type multicast -j ACCEPT",
        "-m addrtype --dst-type MULTICAST -j ACCEPT", "-m addrtype ! --dst-type LOCAL -j ACCEPT",
      ]
      let open = [
        "-p tcp --dport 80 -m conntrack --ctstate NEW -m comment --comment web -j ACCEPT", "-i d+ -j ACCEPT",
        "-p tcp -m multiport --dports 22,70:90 -j ACCEPT", "-s 192.0.2.0/24 -j ACCEPT", "-d 10.0.0.4/30 -j ACCEPT",
        "-m pkttype ! --pkt-type broadcast -j ACCEPT", "-m addrtype --dst-type LOCAL -j ACCEPT",
      ]
      for step in ["-P INPUT DROP", "-N more", "-A INPUT -j more"] { try namespace.command("\(tool) -w \(step)") }
      for rule in closed + open {
        for step in ["-F more", "-A more \(rule)"] { try namespace.command("\(tool) -w \(step)") }
        #expect(try (obstacle(to: Self.request, in: namespace) != nil) == closed.contains(rule), "\(rule)")
      }
      try namespace.command("\(tool) -w -F more")
      try namespace.command("\(tool) -w -t mangle -A PREROUTING -j TOS --set-tos 16")
      #expect(try obstacle(to: Self.request, in: namespace)?.isLegacy == tool.hasSuffix("legacy"))
      try namespace.command("\(tool) -w -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to-destination 172.17.0.2")
      #expect(try obstacle(to: Self.request, in: namespace) == nil, "a published port does not pass the input chain")
    }

    @Test(arguments: ["iptables-nft", "iptables-legacy"])
    func `the gap for an accepting rule follows the denials of some clients`(tool: String) throws {
      let namespace = try Namespace()
      func gap(after steps: String...) throws -> String? {
        for step in steps { try namespace.command("\(tool) -w \(step)") }
        return try obstacle(to: Self.request, in: namespace).map { "\($0.gap.chain) \($0.gap.index ?? -1)" }
      }
      let ban = "-s 192.0.2.9 -j refuse"
      #expect(try gap(after: "-P INPUT DROP", "-N refuse", "-A refuse -j DROP", "-A INPUT \(ban)") == "INPUT -1")
      #expect(try gap(after: "-A INPUT -j refuse") == "INPUT 1")
      #expect(try gap(after: "-N site", "-I INPUT 2 -j site", "-A site \(ban)") == "INPUT 2")
      #expect(try gap(after: "-A site -m limit --limit 5/s -j REJECT") == "site 1")
    }

    @Test(arguments: ["ip6tables-nft", "ip6tables-legacy"])
    func `rules for IPv6 concern only its clients`(tool: String) throws {
      let namespace = try Namespace()
      let request = TrialPacket.request(to: IPAddress(v6: 0xfd77 << 112 | 5), port: 53, over: .udp, on: nil, nodes: [])
      try namespace.command("\(tool) -w -A INPUT -d fd77::/64 -p udp --dport 53 -j DROP")
      #expect(try obstacle(to: request, in: namespace)?.table == "ip6 filter")
      #expect(try obstacle(to: Self.request, in: namespace) == nil)
      try namespace.command("\(tool) -w -I INPUT -i d0 -j ACCEPT")
      #expect(try obstacle(to: request, in: namespace) == nil)
    }
  }
}
