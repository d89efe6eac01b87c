// The block by which a voter limits how long its vote counts.

import Heartbeats
import Testing

@testable import Wire

@Test func `a saved interval travels beside the groups, and a short one voids the heartbeat`() throws {
  let coder = try codec((7, secret))
  var heartbeat = example(groups: 1)
  let start = Array(coder.encode(heartbeat).dropLast(KeyRing.macSize))
  heartbeat.savedInterval = 100_000
  #expect(try coder.decode(signed(start + [96, 0, 4, 0, 1, 0x86, 0xa0], coder)) == heartbeat)
  #expect(try coder.decode(coder.encode(heartbeat)) == heartbeat)
  #expect(coder.encode(heartbeat).count == heartbeat.encodedSize)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try coder.decode(signed(start + [96, 0, 2, 0, 1], coder)) }
}
