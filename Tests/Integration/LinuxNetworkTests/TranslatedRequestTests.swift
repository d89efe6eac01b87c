// Requests to a published port, followed through DNAT and the forward chain.

import Base
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct TranslatedRequestTests {
    private static let container = Endpoint(address: IPAddress(v4: 0xac11_0002), port: 8080)

    /// Nil if some clients may go elsewhere than to the container.
    private func isDropped(in namespace: Namespace, on interface: String? = "d0") throws -> Bool? {
      var request = TrialPacket.request(to: IPAddress(v4: 0x0a00_0005), port: 80, over: .tcp, on: interface, nodes: [])
      request.otherInputs = ["docker0"]
      return try namespace.run { () throws -> Bool? in
        let filter = try PacketFilter()
        guard filter.certainDestination(of: request) == Self.container else { return nil }
        return request.translated(to: Self.container, behind: "docker0").contains { filter.obstacle(to: $0) != nil }
      }
    }

    @Test func `the forward chain of nft sees the container's port, and the replies`() throws {
      let namespace = try Namespace()
      func load(match: String = "", _ rules: [String]) throws {
        let lines = [
          "nft flush ruleset", "add table inet t", "add chain inet t n { type nat hook prerouting priority -100 ; }",
          "add rule inet t n fib daddr type local \(match)tcp dport 80 dnat ip to 172.17.0.2:8080",
          "add chain inet t f { type filter hook forward priority 0 ; policy drop ; }",
        ]
        try namespace.command((lines + rules.map { "add rule inet t f \($0)" }).joined(separator: " ; "))
      }
      let replies = "ct state established accept"
      let closed = [[], [replies], ["tcp dport 8080 accept"], [replies, "tcp dport 80 accept"]]
      let open = [
        ["ct status dnat accept"], [replies, "tcp dport 8080 accept"], [replies, "oifname docker0 accept"],
        [replies, "ip saddr 192.0.2.0/24 accept"], ["meta l4proto tcp ct original proto-dst 80 accept"],
      ]
      for rules in closed + open {
        try load(rules)
        #expect(try isDropped(in: namespace) == closed.contains(rules), "\(rules)")
      }
      try load(match: "ip saddr 192.0.2.0/24 ", [])
      #expect(try isDropped(in: namespace) == nil, "the other clients reach the host")
    }

    @Test(arguments: ["iptables-nft", "iptables-legacy"])
    func `so does that of iptables, also where the clients' interface is unknown`(tool: String) throws {
      let namespace = try Namespace()
      let steps: [(rule: String, isDropped: Bool?)] = [
        ("-P FORWARD DROP", nil),
        (
          "-t nat -A PREROUTING -m addrtype --dst-type LOCAL ! -i docker0 -p tcp --dport 80 -j DNAT --to 172.17.0.2:8080",
          true
        ),
        ("-A FORWARD -i docker0 -j ACCEPT", true), ("-A FORWARD -m conntrack --ctstate DNAT -j ACCEPT", false),
        ("-I FORWARD -s 192.0.2.9 -j DROP", false), ("-I FORWARD -d 172.17.0.2 -j REJECT", true),
      ]
      for step in steps {
        try namespace.command("\(tool) -w \(step.rule)")
        for interface in ["d0", nil] as [String?] {
          #expect(try isDropped(in: namespace, on: interface) == step.isDropped, "\(step.rule)")
        }
      }
    }
  }
}
