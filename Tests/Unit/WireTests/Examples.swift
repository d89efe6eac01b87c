// Heartbeats and keys that the tests of this target share.

import Base
import Heartbeats

@testable import Wire

let secret = (0..<32).map { UInt8($0) }
let otherSecret = (0..<32).map { UInt8(255 - $0) }

/// A codec for a ring of keys, each with its number.
func codec(_ keys: (UInt8, [UInt8])...) throws -> HeartbeatCodec { try codec(keys) }

func codec(_ keys: [(UInt8, [UInt8])]) throws -> HeartbeatCodec {
  struct NoRing: Error {}
  guard let ring = KeyRing(keys.compactMap({ SharedKey(id: $0.0, secret: $0.1) })) else { throw NoRing() }
  return HeartbeatCodec(keys: ring)
}

/// A heartbeat in which every field differs from the others.
func example(groups: Int = 1) -> Heartbeat {
  Heartbeat(
    cluster: 0x0102_0304_0506_0708,
    sender: WireID(rawValue: 0x1112_1314),
    receiver: WireID(rawValue: 0x2122_2324),
    bootID: 0x3132_3334_3536_3738,
    receiverBootID: 0x4142_4344_4546_4748,
    path: 1,
    sequence: 0x5152,
    sentAt: 0x2162_6364_6566_6768,
    echo: 0x3172_7374_7576_7778,
    echoAge: 0x8182_8384,
    challenge: 0x9192,
    response: 0xa1a2,
    loss: 77,
    interval: 100_000,
    flags: [.maintenance, .hearsReceiver],
    version: Version(1, 2, 3),
    fingerprint: 0xb1b2_b3b4_b5b6_b7b8,
    groups: (0..<groups).map { plainRecord(id: 0xc1c2_c300 + UInt32($0)) }
  )
}

/// What every record says, and no more.
func plainRecord(id: UInt32 = 0xc1c2_c300) -> GroupRecord {
  GroupRecord(
    id: WireID(rawValue: id),
    state: .master,
    term: 42,
    priority: 200,
    effectivePriority: 140,
    isEligible: true,
    reason: 8
  )
}

/// A record with every block there is.
func fullRecord(id: UInt32 = 0xc1c2_c300) -> GroupRecord {
  var record = plainRecord(id: id)
  record.handover = .offer
  record.handoverPeer = WireID(rawValue: 0xd1d2_d3d4)
  record.cause = .preempted
  record.verdicts = 0x321
  record.findings = Findings(verdicts: 0xe1e2_e3e4_e5e6_e7e8, list: WireID(rawValue: 0xf1f2_f3f4))
  record.masterSince = Instant(nanoseconds: 0x1112_1314_1516_1718)
  record.lacking = 0x0102
  return record
}

/// A message with a MAC that holds.
func signed(_ message: [UInt8], _ codec: HeartbeatCodec) -> [UInt8] {
  message + message.withUnsafeBytes { codec.keys.sign($0) }
}

func hex(_ bytes: some Sequence<UInt8>) -> String {
  bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
}
