// The DNAT rules of container engines, as nft and both backends of iptables store them.

import Base
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct PublishedPortTests {
    private func published(at text: String, in namespace: Namespace) throws -> [String] {
      let address = try #require(IPAddress(text))
      let ports = try namespace.run { try PacketFilter().publishedPorts(at: address) }
      return ports.map { "\($0.port)/\($0.transport.rawValue) \($0.destination)" }
    }

    @Test func `the rules of nft show each published port and its destination`() throws {
      let namespace = try Namespace()
      let steps = [
        "add table inet t", "add chain inet t pre { type nat hook prerouting priority -100 ; }",
        "add chain inet t ports", "add chain inet t unused", "add rule inet t pre fib daddr type local jump ports",
        "add rule inet t ports tcp dport { 80, 443 } dnat ip to 172.17.0.2",
        "add rule inet t ports ip daddr 10.0.0.5 udp dport 53 dnat ip to 172.17.0.3:5353",
        "add rule inet t ports tcp dport 8000-8010 dnat ip6 to [fd00::2]:80",
        "add rule inet t unused tcp dport 25 dnat ip to 172.17.0.4",
      ]
      try namespace.command("nft " + steps.joined(separator: " ; "))
      let web = ["80/tcp 172.17.0.2:80", "443/tcp 172.17.0.2:443"]
      #expect(try published(at: "10.0.0.5", in: namespace) == ["53/udp 172.17.0.3:5353"] + web)
      #expect(try published(at: "10.0.0.6", in: namespace) == web)
      #expect(try published(at: "2001:db8::5", in: namespace) == ["8000/tcp [fd00::2]:80"])
    }

    @Test(arguments: ["nft", "legacy"])
    func `so do the rules of iptables`(backend: String) throws {
      let namespace = try Namespace()
      let steps = [
        "-N PORTS", "-A PREROUTING -m addrtype --dst-type LOCAL -j PORTS", "-A PORTS -i docker0 -j RETURN",
        "-A PORTS ! -i docker0 -p tcp --dport 8080 -j DNAT --to-destination 172.17.0.2:80",
        "-A PORTS -d 10.0.0.5 -p udp -m multiport --dports 53,60:70 -j DNAT --to-destination 172.17.0.3",
        "-A OUTPUT -p tcp --dport 25 -j DNAT --to-destination 172.17.0.4",
      ]
      for step in steps { try namespace.command("iptables-\(backend) -w -t nat \(step)") }
      try namespace.command(
        "ip6tables-\(backend) -w -t nat -A PREROUTING -p tcp --dport 81 -j DNAT --to-destination [fd00::2]:80"
      )
      let web = ["8080/tcp 172.17.0.2:80"]
      #expect(try published(at: "10.0.0.5", in: namespace) == ["53/udp 172.17.0.3:53", "60/udp 172.17.0.3:60"] + web)
      #expect(try published(at: "10.0.0.6", in: namespace) == web)
      #expect(try published(at: "2001:db8::5", in: namespace) == ["81/tcp [fd00::2]:80"])
    }
  }
}
