// The blocks in which a node describes its host.

import Base
import Heartbeats
import Settings
import Testing

@testable import Wire

@Suite("Blocks on the host")
struct HostBlockTests {
  private static let key: [UInt8] = [7, 1, 2, 3, 4]
  private static let end: [UInt8] = [0, 0, 0, 0, 0, 0, 1, 0]

  private static func block(_ type: UInt8, _ value: [UInt8]) -> [UInt8] { [type, 0, UInt8(value.count)] + value }

  private func read(_ blocks: [UInt8]) throws -> Heartbeat {
    let signer: HeartbeatCodec = try codec((7, secret))
    return try signer.decode(signed(signer.encode(example(groups: 0)).prefix(100) + blocks, signer))
  }

  @Test func `they are written as documented, and as long as the node reckons`() throws {
    var heartbeat: Heartbeat = example()
    heartbeat.host = HostRecord(
      keys: [KeyTag(id: 7, check: 0x0102_0304)],
      hasRefusedFile: true,
      maintenanceEnd: Instant(nanoseconds: 256)
    )
    heartbeat.groups[0].failedHooks = HookSet([.master, .beforePromote])
    heartbeat.groups[0].probeList = WireID(rawValue: 9)
    let signer: HeartbeatCodec = try codec((7, secret))
    let datagram: [UInt8] = signer.encode(heartbeat)
    let host: [UInt8] = Self.block(14, [3, 1] + Self.key + Self.end)
    #expect(
      Array(datagram.dropLast(32).dropFirst(120)) == Self.block(15, [0, 129]) + Self.block(16, [0, 0, 0, 9]) + host
    )
    #expect(datagram.count == heartbeat.encodedSize)
    #expect(try signer.decode(datagram) == heartbeat)
  }

  @Test func `the voters that a node lacks come last`() throws {
    var heartbeat: Heartbeat = example(groups: 0)
    var host = HostRecord(keys: [KeyTag(id: 7, check: 0x0102_0304)])
    (host.worstLateness, host.unreachedVoters, host.lacksArbiter) = (.microseconds(5), [WireID(rawValue: 9)], true)
    heartbeat.host = host
    let block: [UInt8] = Self.block(14, [28, 1] + Self.key + [0, 0, 0, 5, 1, 0, 0, 0, 9])
    let datagram: [UInt8] = try codec((7, secret)).encode(heartbeat)
    #expect(Array(datagram.dropLast(32).dropFirst(100)) == block && datagram.count == heartbeat.encodedSize)
    #expect(try read(block).host == host)
  }

  @Test(arguments: [(ProgramVerdict.sound, UInt16(0xf9ff)), (.impaired, 0xfbff), (.cannotTakeOver, 0xfdff)])
  func `a verdict on programs replaces only its own bits`(verdict: ProgramVerdict, bits: UInt16) {
    #expect(HookSet(bits: 0xffff).with(programs: verdict).bits == bits)
    #expect(HookSet(bits: bits).programs == verdict)
  }

  @Test func `what a later version adds is skipped`() throws {
    let heartbeat: Heartbeat = try read(Self.block(14, [0x80, 1] + Self.key + [9, 9]))
    #expect(heartbeat.host == HostRecord(keys: [KeyTag(id: 7, check: 0x0102_0304)]))
    #expect(HookSet(bits: 0xffff).hooks == Hook.allCases)
    #expect(Hook.allCases.allSatisfy { HookSet([$0]).hooks == [$0] })
  }

  @Test func `no key, too many, a short value, an impossible time or a second block is malformed`() {
    let good: [UInt8] = Self.block(14, [0, 1] + Self.key)
    let many: [UInt8] = Array(Array(repeating: Self.key, count: 17).joined())
    let late: [UInt8] = Array(repeating: 0x7f, count: 8)
    let values: [[UInt8]] = [
      [], [0, 0], [0, 17] + many, [0, 2] + Self.key, [2, 1] + Self.key, [2, 1] + Self.key + late,
      [8, 1] + Self.key + [2, 0, 0, 0, 9],
    ]
    for blocks in values.map({ Self.block(14, $0) }) + [good + good] {
      #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(blocks) }
    }
  }
}
