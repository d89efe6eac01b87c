// The gate of an old master that drains, in a real kernel.

import Base
import Glibc
import System
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct GateDrainTests {
    @Test func onlyTCPPassesAndOnlyUnderTheLease() throws {
      let stage = try DrainStage()
      let open: [Conversation] = try stage.connect(to: stage.old)
      try stage.old.drain()
      // A SYN that was under way is served too.
      #expect(try (open + stage.connect(to: stage.old)).allSatisfy { $0.works() })
      for virtual in DrainStage.both {
        let talk = try Talk(
          from: stage.client,
          to: virtual.address,
          in: stage.old.namespace,
          listening: virtual.address
        )
        #expect(!talk.passes(within: .milliseconds(100)))
        #expect((try? stage.client.command("ping -c 1 -W 0.1 \(virtual.address)")) == nil)
      }
      try stage.old.gate.end()
      #expect(open.allSatisfy { !$0.works(within: 100) })
    }

    @Test func nobodyLearnsWhereTheAddressesAre() throws {
      let stage = try DrainStage()
      let open: [Conversation] = try stage.connect(to: stage.old)
      try stage.old.drain()
      for host in [stage.client, stage.old.namespace] { try host.command("ip neigh flush all") }
      // The old master has to ask for the client, and the client then asks for the VIP to acknowledge.
      for conversation in open {
        #expect(send(conversation.server.number, "x", 1, 0) == 1)
        #expect(conversation.client.isReadable(within: 5_000), "\(conversation.address)")
        _ = try? stage.client.command("ping -c 1 -W 0.1 \(conversation.address)")
        #expect(try !stage.client.command("ip neigh show \(conversation.address)").contains("lladdr"))
      }
    }

    @Test func aDrainOutlastsRepairsAndReloadsAndEndsWhenTold() throws {
      let stage = try DrainStage()
      let (gate, guarded): (LeaseGate, GuardedAddresses) = (stage.old.gate, stage.old.guarded)
      let open: [Conversation] = try stage.connect(to: stage.old)
      func check(draining: Int, holding: [VirtualAddress] = DrainStage.both) throws {
        #expect(try gate.isIntact(guarded, holding: holding))
        #expect(try LeaseGateTable.allCases.flatMap { try gate.list(.draining, in: $0) }.count == draining)
      }
      try stage.old.drain()
      try stage.old.namespace.command("nft flush ruleset")
      try gate.restore(guarded, holding: DrainStage.both, for: GateStage.long)
      try check(draining: 3)
      #expect(try stage.old.namespace.command("nft list map ip6 baton solicitors").contains("\"e0\" : fe80::1"))
      // Also one that takes the setting away.
      try gate.update(GuardedAddresses(DrainStage.both), holding: DrainStage.both, for: GateStage.long)
      #expect(open.allSatisfy { $0.works() })
      #expect(try gate.amend(guarded) { _ in true })
      try check(draining: 3)
      try gate.open([DrainStage.v4], for: GateStage.long)
      try check(draining: 1)
      try gate.close([DrainStage.v6])
      try check(draining: 0, holding: [DrainStage.v4])
      try gate.drain([DrainStage.v4])
      try gate.begin(holding: [DrainStage.v4], for: GateStage.long)
      try check(draining: 0, holding: [DrainStage.v4])
    }

    @Test func aGateWithoutTheRulesRefuses() throws {
      let stage = try GateStage()
      try stage.open(GateStage.virtualAddresses)
      #expect(throws: LeaseGateError.self) { try stage.gate.drain(GateStage.virtualAddresses) }
      #expect(try stage.gate.isIntact(GateStage.virtualAddresses, holding: GateStage.virtualAddresses))
    }

    @Test(arguments: [true, false]) func nothingLeavesFromAVirtualMAC(isNumbered: Bool) throws {
      let stage = try DrainStage(virtualMAC: true, isNumbered: isNumbered)
      let open: [Conversation] = try stage.connect(to: stage.old)
      try stage.old.drain()
      // The agent goes on refreshing the addresses.
      #expect(try stage.old.namespace.run { stage.old.table.add(DrainStage.both) } == [])
      try stage.wire.command("ip link set p1 type bridge_slave fdb_flush")
      #expect(open.allSatisfy { $0.works() })
      #expect(try !stage.wire.command("bridge fdb show br sw").contains("00:00:5e"))
      try stage.old.serve()
      try stage.client.command("ip neigh flush all")
      #expect(open.allSatisfy { $0.works() })
      #expect(try stage.wire.command("bridge fdb show br sw").contains("00:00:5e:00:01:33 dev p1"))
      try stage.old.drain()
      #expect(stage.old.table.remove(DrainStage.both) == [])
      for family in ["-4", "-6"] {
        #expect(try !stage.old.namespace.command("ip \(family) route show dev e0").contains("\(UInt32.max)"))
      }
    }
  }
}
