// The table that keeps tickles out of conntrack, and the dry run with which `baton check` tests the kernel for it.

import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct TickleExemptionTests {
    @Test func `a rehearsal leaves the tables as they were`() throws {
      let namespace = try Namespace()
      try namespace.command("nft add table inet t ; add chain inet t c ; add rule inet t c ct state new accept")
      try namespace.run { try TickleExemption().install(cluster: "test") }
      let before = try namespace.command("nft list ruleset")
      #expect(before.contains("notrack"))
      try namespace.run { try TickleExemption().rehearse() }
      #expect(try namespace.command("nft list ruleset") == before)
    }
  }
}
