// A gate that is changed in place, or in portions, is the same in the end as one that is put up at once.

import Base
import Glibc
import Testbed
import Testing

@testable import LinuxNetwork

@Suite("Lease gate: changes of what it guards", .enabled(if: geteuid() == 0, "needs root"))
struct LeaseGateSetupTests {
  /// Of both families, and one link-local address on several interfaces.
  private static let pool: [VirtualAddress] = (1...8).flatMap { (number: UInt32) in
    [
      VirtualAddress(address: IPAddress(v4: 0x0a01_0000 + number), prefixLength: 24, interface: "h0"),
      VirtualAddress(address: IPAddress(v6: 0xfd00 << 112 | UInt128(number)), prefixLength: 64, interface: "h0"),
      VirtualAddress(address: IPAddress(v6: 0xfe80 << 112 | 1), prefixLength: 64, interface: "h\(number)"),
    ]
  }

  @Test("A rehearsal leaves nothing behind, and is refused where the gate would be")
  func rehearsal() throws {
    let namespace = try Namespace()
    try namespace.run { try LeaseGate().rehearse(Self.pool) }
    #expect(try namespace.command("nft list tables") == "")
    // No table may have so long a name.
    let gate = try namespace.run { try LeaseGate(name: String(repeating: "x", count: 300)) }
    #expect(throws: LeaseGateError.self) { try gate.rehearse(Self.pool) }
  }

  @Test("Whatever comes, goes or changes its kind, the sets have what they should")
  func amendments() throws {
    let gate = try GateStage().gate
    var (all, direct, elected, virtual) = (
      Set(Self.pool), Set<VirtualAddress>(), Set<VirtualAddress>(), Set<VirtualAddress>()
    )
    let isHeld = Set(Self.pool.enumerated().filter { $0.offset % 2 == 0 }.map(\.element)).contains
    try gate.restore(GuardedAddresses(Self.pool), holding: Self.pool.filter(isHeld), for: GateStage.long)
    for step in 0..<96 {
      // Each address comes to each change, and two are changed at a time.
      for address in [Self.pool[step * 5 % 24], Self.pool[(step * 7 + 1) % 24]] {
        switch (step + step / 24) % 4 {
        case 0: all = all.count > 16 ? all.symmetricDifference([address]) : Set(Self.pool)
        case 1: direct.formSymmetricDifference([address])
        case 2: elected.formSymmetricDifference([address])
        default: virtual.formSymmetricDifference([address])
        }
      }
      let listed = Self.pool.filter(all.contains)
      var wanted = GuardedAddresses(listed, direct: listed.filter(direct.contains), elected: elected.intersection(all))
      if !virtual.isEmpty { wanted.virtual = .init(addresses: listed.filter(virtual.contains), interfaceGroup: 2) }
      #expect(try gate.amend(wanted, most: 1, isHeld: isHeld), "step \(step)")
      for _ in 0..<24 where gate.isBehind { try gate.catchUp(most: 1, isHeld: isHeld) }
      #expect(try gate.isIntact(wanted, holding: listed.filter(isHeld)), "step \(step)")
    }
    #expect(try gate.remainingTime() != nil)
  }

  @Test("Sets without room, and tables of somebody else, are not amended")
  func refusals() throws {
    let stage = try GateStage()
    let few = GuardedAddresses(Array(Self.pool.prefix(6)))
    try stage.gate.install(few)
    #expect(try !stage.gate.amend(GuardedAddresses(Self.pool)) { _ in false })
    try stage.pair.host.run { try LeaseGate() }.install(few)
    #expect(try !stage.gate.amend(few) { _ in false })
  }

  @Test("In new sets, what stays is guarded at once, and what is new waits for its turn")
  func growth() throws {
    let stage = try GateStage()
    try stage.open([GateStage.v6])
    try stage.gate.close([GateStage.v6])
    try stage.gate.update(GuardedAddresses(GateStage.virtualAddresses), holding: [], for: GateStage.long, most: 0)
    #expect(try stage.resolves(GateStage.v4.address) && !stage.resolves(GateStage.v6.address))
    try stage.gate.catchUp(most: 1) { _ in false }
    #expect(try !stage.resolves(GateStage.v4.address) && !stage.gate.isBehind)
  }

  @Test("An address that is closed before its turn to be guarded is closed all the same", arguments: [true, false])
  func closing(all: Bool) throws {
    let stage = try GateStage()
    let addresses = GateStage.virtualAddresses
    try stage.gate.restore(GuardedAddresses(addresses), holding: addresses, for: GateStage.long, most: 0)
    #expect(try stage.resolves(GateStage.v4.address))
    if all { try stage.gate.closeAll() } else { try stage.gate.close([GateStage.v4]) }
    #expect(try !stage.resolves(GateStage.v4.address))
  }

  @Test("An address that needs no majority opens beside those that do, however many of these other hosts have")
  func mixed() throws {
    let stage = try GateStage()
    let elected = Set(Self.pool.prefix(2) + [GateStage.v6])
    try stage.gate.install(GuardedAddresses(GateStage.virtualAddresses, elected: elected))
    try stage.gate.begin(for: GateStage.long)
    try stage.gate.open([GateStage.v4], for: GateStage.long)
    #expect(try stage.resolves(GateStage.v4.address))
  }
}
