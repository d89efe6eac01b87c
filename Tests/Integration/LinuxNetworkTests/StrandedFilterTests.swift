// The table that rejects the connections of lost real servers.

import Balancing
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct StrandedFilterTests {
    @Test func `the table has each connection, and goes with the last`() throws {
      let prefix = "2001:0db8:0000:0000:0000:0000:0000"
      let lines =
        (0x1000..<0x1500).map {
          "TCP \(prefix):0001 \(String($0, radix: 16)) \(prefix):0010 0050 \(prefix):0022 0050 ESTABLISHED 899"
        }
        + ["UDP C0000201 9C40 C000020A 0035 0A000016 0035 UDP 299"]
      let connections = lines.compactMap { BalancedConnection(line: Array($0.utf8)[...]) }
      let namespace = try Namespace()
      try namespace.run { try StrandedFilter(cluster: "test").reject(connections) }
      let rules = try namespace.command("nft list ruleset")
      #expect(rules.split(separator: "2001:db8::10 . 80 timeout 15m").count == 0x500 + 1)
      #expect(
        rules.contains("192.0.2.1 . 40000 . 192.0.2.10 . 53 timeout 5m") && rules.contains("reject with tcp reset")
      )
      try namespace.run { try StrandedFilter(cluster: "test").reject([]) }
      #expect(try !namespace.command("nft list ruleset").contains("stranded"))
    }
  }
}
