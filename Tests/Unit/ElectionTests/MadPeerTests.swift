// A peer that has the key and has lost its mind: whatever it says of a group that nobody serves, it cannot keep others from serving
// it, unless it says that it does so itself.

import Base
import Simulation
import Testing

@testable import Election
@testable import Heartbeats

@Suite("A peer that has lost its mind")
struct MadPeerTests {
  /// How long a node takes to become master beside a peer that is alive and says this, heartbeat by heartbeat.
  private func timeToMaster(_ say: (Int) -> (inout GroupRecord) -> Void) throws -> Duration? {
    var node = LoneNode(try settings())
    let start = node.now
    _ = node.handle(.start)
    for number in 0..<200 {
      var record = GroupRecord(
        id: WireID(name: "web"),
        state: .backup,
        term: 0,
        priority: 254,
        effectivePriority: 254,
        isEligible: true
      )
      say(number)(&record)
      node.hear([record])
      if node.node.groups[0].isMaster { return node.now - start }
    }
    return nil
  }

  @Test("a claim that never ends")
  func claim() throws {
    let time = try #require(try timeToMaster { _ in { $0.isClaiming = true } })
    #expect(time > .seconds(9))
  }

  @Test("a better rank that changes all the time, and no answer to any claim")
  func rank() throws {
    #expect(try timeToMaster { number in { $0.effectivePriority = UInt8(210 + number % 40) } } != nil)
  }

  @Test("an offer of what it does not have")
  func offer() throws {
    #expect(try timeToMaster { _ in { ($0.handover, $0.handoverPeer) = (.offer, WireID(name: "a")) } } != nil)
  }
}
