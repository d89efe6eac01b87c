// Events reach the journal at once, unless they come in a long row.

import Election
import NIOCore
import NIOEmbedded
import Testing

@testable import Agent

@Suite("Events of many turns")
struct EventBatchTests {
  @Test func `a long row is collected, and what follows after a pause is not held back`() {
    let loop = EmbeddedEventLoop()
    var sizes: [Int] = []
    let batch = EventBatch { sizes.append($0.count) }
    for _ in 0..<EventBatch.longRow + 500 {
      batch.add(.peerAlive(node: "beta"), on: loop)
      loop.advanceTime(by: .microseconds(100))
    }
    loop.advanceTime(by: EventBatch.pause * 2)
    batch.add(.peerAlive(node: "beta"), on: loop)
    loop.run()
    #expect(sizes == Array(repeating: 1, count: EventBatch.longRow) + [200, 200, 100, 1])
  }
}
