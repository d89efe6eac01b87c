// The gate and others who change nf_tables: firewalls, administrators, saved rules, and the gates of other clusters.

import Base
import Glibc
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct LeaseGateWatchTests {
    let stage: GateStage
    let both = GateStage.virtualAddresses

    init() throws {
      stage = try GateStage()
    }

    private func isIntact() throws -> Bool { try stage.gate.isIntact(both, holding: [GateStage.v4]) }

    @Test func itsOwnRenewalsDisturbNobodyAndEachOtherChangeDoes() throws {
      try stage.gate.install(both)
      try stage.gate.begin(for: GateStage.long)
      try stage.gate.open([GateStage.v4], for: GateStage.long)
      #expect(!stage.gate.isUndisturbed(), "nobody has looked yet")
      #expect(try isIntact())
      for _ in 1...5 {
        try stage.gate.renew(for: GateStage.long)
        #expect(stage.gate.isUndisturbed())
      }
      try stage.pair.host.command("nft add table inet mine")
      #expect(!stage.gate.isUndisturbed())
      #expect(try isIntact())
      #expect(stage.gate.isUndisturbed())
    }

    @Test func itsOwnChangesDisturbNobodyAndHideNoOtherChange() throws {
      try stage.gate.install(both)
      try stage.gate.begin(for: GateStage.long)
      let stranger = VirtualAddress(address: IPAddress(v4: 1), prefixLength: 32, interface: "eth0")
      let changes: [() throws -> Void] = [
        { try stage.gate.open([GateStage.v4], for: GateStage.long) }, { try stage.gate.close([GateStage.v6]) },
        { try stage.gate.close([stranger]) },
        { try #require(try stage.gate.amend(GuardedAddresses(both)) { $0 == GateStage.v4 }) },
        { try stage.gate.begin(.quorum, holding: [], for: GateStage.long) },
        {
          try stage.gate.begin(for: GateStage.long)
          try stage.gate.open([GateStage.v4], for: GateStage.long)
        },
      ]
      try changes[0]()
      for (number, change) in changes.enumerated() {
        #expect(try isIntact())
        try change()
        #expect(stage.gate.isUndisturbed())
        try stage.pair.host.command("nft add table inet mine\(number)")
        try change()
        #expect(!stage.gate.isUndisturbed())
      }
    }

    @Test(
      arguments: [
        "flush ruleset", "delete table arp baton", "flush table ip baton", "flush table ip6 baton",
        "delete element ip baton held { 10.0.0.5 }", "add element ip6 baton held { 2001:db8::5 }",
        "delete element ip6 baton guarded { 2001:db8::5 }", "insert rule ip baton arriving drop",
        "add table ip baton { flags dormant ; }",
      ]
    )
    func whoeverChangesItIsFoundOut(change: String) throws {
      try stage.gate.install(both)
      try stage.gate.begin(for: GateStage.long)
      try stage.gate.open([GateStage.v4], for: GateStage.long)
      #expect(try isIntact())
      try stage.pair.host.command("nft " + change)
      #expect(!stage.gate.isUndisturbed())
      #expect(try !isIntact())
      try stage.gate.restore(both, holding: [GateStage.v4], for: GateStage.long)
      #expect(try isIntact())
    }

    @Test func aSavedCopyIsNotTheOriginal() throws {
      try stage.open([GateStage.v4])
      #expect(try stage.gate.isIntact([GateStage.v4], holding: [GateStage.v4]))
      let file = try TemporaryFile("flush ruleset\n" + (try stage.pair.host.command("nft list ruleset")))
      try stage.pair.host.command("nft -f \(file.path)")
      #expect(try !stage.gate.isIntact([GateStage.v4], holding: [GateStage.v4]))
    }

    @Test func theGatesOfOtherClustersAreKnown() throws {
      let (one, two) = try stage.pair.host.run { (try LeaseGate(name: "baton-one"), try LeaseGate(name: "baton-two")) }
      try one.install(both)
      #expect(try one.others() == [])
      #expect(try two.others() == ["baton-one"])
      let linkLocal = ["h0", "h1"].map {
        VirtualAddress(address: IPAddress(v6: 0xfe80 << 112 | 5), prefixLength: 64, interface: $0)
      }
      try one.install([GateStage.v6, linkLocal[0]])
      #expect(try two.addresses(both + linkLocal, guardedBy: "baton-one") == [GateStage.v6, linkLocal[0]])
      #expect(try two.addresses(both, guardedBy: "baton-none") == [])
      try two.install(both)
      try two.remove("baton-one")
      #expect(try two.others() == [])
      #expect(try two.addresses(both, guardedBy: "baton-two") == both)
    }

    @Test func aRealServerTakesWhatABalancerSendsAndTellsNobody() throws {
      // The addresses are on `lo`, and the peer sends to this host because it was told so.
      try stage.pair.host.ip([
        "addr del 10.0.0.5/24 dev h0", "addr del 2001:db8::5/64 dev h0", "addr add 10.0.0.5/32 dev lo",
        "addr add 2001:db8::5/128 dev lo",
        // With it the host asks for its neighbours, as every host does.
        "addr add fe80::1/64 dev h0 nodad",
      ])
      let talks = try both.map {
        try Talk(from: stage.pair.peer, to: $0.address, in: stage.pair.host, listening: $0.address)
      }
      try stage.gate.install(both, direct: both)
      #expect(try !stage.resolves(GateStage.v4.address))
      let words = try stage.pair.host.command("ip -o link show h0").split(separator: " ")
      let hardware = try #require(words.drop { $0 != "link/ether" }.dropFirst().first)
      for virtual in both {
        try stage.pair.peer.ip(["neigh replace \(virtual.address) lladdr \(hardware) dev p0 nud permanent"])
      }
      for talk in talks { #expect(talk.passes()) }
      try stage.pair.peer.command("ping -c 1 -W 5 10.0.0.5")
      try stage.pair.peer.command("ping -c 1 -W 5 2001:db8::5")
      // The gate still blocks a VIP that a dead master left on the interface.
      try stage.pair.host.ip(["addr del 10.0.0.5/32 dev lo", "addr add 10.0.0.5/24 dev h0"])
      #expect(!talks[0].passes(within: .milliseconds(100)))
      try stage.gate.install(both)
      #expect(!talks[1].passes(within: .milliseconds(100)), "nobody said that it is a real server")
    }
  }
}
