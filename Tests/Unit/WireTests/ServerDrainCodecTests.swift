// Drains of real servers in heartbeats.

import Base
import Heartbeats
import Testing

@testable import Wire

@Test func `drains that run, have no end or have ended arrive whole`() throws {
  var heartbeat = example(groups: 1)
  let spans: [Duration?] = [.seconds(90), nil, .seconds(-1), .seconds(1 << 40)]
  heartbeat.serverDrains = spans.map { ServerDrainNote(server: 7, revision: .max, left: $0, isReply: $0 == nil) }
  let coder = try codec((7, secret))
  let bytes = coder.encode(heartbeat)
  #expect(try coder.decode(bytes) == heartbeat)
  #expect(bytes.count == heartbeat.encodedSize)
  #expect(heartbeat.serverDrains[2].left == .zero)
}

@Test(arguments: [[UInt8](repeating: 0, count: 24), [UInt8](repeating: 0x7f, count: 25)])
func `a drain that is cut short or lasts for ages is left out`(value: [UInt8]) {
  let note = value.withUnsafeBytes { bytes in
    var reader = ByteReader(bytes)
    return reader.readServerDrain()
  }
  #expect(note == nil)
}
