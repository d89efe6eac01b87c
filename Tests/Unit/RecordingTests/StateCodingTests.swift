// A node that is taken apart and put together is the same one, whatever it has lived through.

import Base
import Election
import Health
import Testing
import Trees

@testable import Recording
@testable import Simulation

@Suite("Recorded state")
struct StateCodingTests {
  @Test("any node comes back as it was", arguments: 1...40 as ClosedRange<UInt64>)
  func nodes(seed: UInt64) throws {
    let scenario = Swarm.scenario(seed: seed, Swarm.climate(of: seed))
    let world = try World(scenario, keepsLines: false)
    world.run()
    for case let node? in world.hosts.map({ $0.agent?.node }) {
      let bytes = try StateCoding.encode(node)
      #expect(try StateCoding.decode(Node.self, from: bytes[...]) == node)
    }
  }

  @Test func `each input comes back, also those that have a short form`() throws {
    let web = WireID(name: "web")
    let inputs: [Input] = [
      .start, .timer, .addressesChanged(group: web, operation: 7, failure: nil),
      .addressesChanged(group: web, operation: 8, failure: "EPERM"),
      .probe(group: web, name: "http", of: nil, result: ProbeResult(outcome: .passed(.milliseconds(3)))),
      .probe(group: web, name: "http", of: "beta", result: ProbeResult(outcome: .passed(.zero), weight: 5)),
      .probe(group: web, name: "http", of: "beta", result: ProbeResult(outcome: .timeout(.connecting))),
      .handover(request: 1, group: web, to: nil), .leave,
    ]
    var log = FlightLog()
    let first = log.bytes(for: inputs, at: Instant(nanoseconds: 5))
    let bytes = first + FlightLog.bytes(drawn: [1, .max]) + log.bytes(for: [.timer], at: Instant(nanoseconds: 9))
    let turns = FlightLog.turns(in: bytes[...])
    #expect(turns.map(\.inputs) == [inputs, [.timer]] && turns.map(\.time.nanoseconds) == [5, 9])
    #expect(turns[0].drawn == [1, .max])
    #expect(FlightLog.rewrite(bytes[...]) { Array($0) } == bytes)
    // The last turn is cut off where the agent died.
    #expect(FlightLog.turns(in: bytes.dropLast(1)[...]).count == 1)
  }

  @Test func `numbers of all sizes`() throws {
    let numbers: [Int64] = [0, -1, 1, 63, 64, -64, -65, .max, .min]
    #expect(try StateCoding.decode([Int64].self, from: try StateCoding.encode(numbers)[...]) == numbers)
    let naturals: [UInt64] = [0, 127, 128, .max]
    #expect(try StateCoding.decode([UInt64].self, from: try StateCoding.encode(naturals)[...]) == naturals)
  }

  @Test func `what is damaged is refused, and never a trap`() throws {
    let whole = try StateCoding.encode(["web": [1, 2, 300], "mail": []] as [String: [Int]])
    for length in whole.indices {
      #expect(throws: TreeError.self) {
        try StateCoding.decode([String: [Int]].self, from: whole[..<length])
      }
    }
    for index in whole.indices {
      for value in [0, 7, 8, 0x7f, 0xff] as [UInt8] {
        var bytes = whole
        bytes[index] = value
        _ = try? StateCoding.decode([String: [Int]].self, from: bytes[...])
      }
    }
  }
}
