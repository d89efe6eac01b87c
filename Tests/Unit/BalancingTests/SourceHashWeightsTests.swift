// What share of its buckets the scheduler `sh` gives each server.

import Base
import Testing

@testable import Balancing

@Suite("Weights under source hashing")
struct SourceHashWeightsTests {
  private func servers(_ weights: [UInt16]) -> [RealServer] {
    weights.enumerated().map {
      RealServer(IPAddress(v4: UInt32($0.offset + 1)), port: 53, forwarding: .dr, weight: $0.element)
    }
  }

  /// The weights that the kernel gets.
  private func installed(_ weights: [UInt16], scheduler: VirtualService.Scheduler = .sh) -> [UInt16] {
    let specification = ServiceSpecification(
      name: "dns",
      traffic: [.mark(1, .v4)],
      scheduler: scheduler,
      servers: servers(weights).map { ServerSpecification($0) }
    )
    return Balancer(specification).services(at: Instant(nanoseconds: 0)).flatMap(\.servers).map(\.weight)
  }

  /// How many buckets each server gets: in turn as many as its weight, and at least one.
  private func buckets(_ weights: [UInt16]) -> [Int] {
    var counts: [Int] = weights.map { _ in 0 }
    var left: Int = 256
    for turn in 0..<256 {
      let taken: Int = min(max(Int(weights[turn % weights.count]), 1), left)
      counts[turn % weights.count] += taken
      left -= taken
    }
    return counts
  }

  private static let lists: [[UInt16]] = [
    [100, 100, 100, 100], [100, 101, 99, 100], [300, 200, 100], [65_535, 1, 1], [70, 71, 0], [15, 16], [1000],
    Array(1...200), Array(repeating: 50, count: 100),
  ]

  @Test(arguments: lists)
  func `each server gets about its share, and none is left out`(weights: [UInt16]) {
    let total: Double = weights.reduce(0) { $0 + Double($1) }
    for (weight, count) in zip(weights, buckets(installed(weights))) where weight > 0 {
      let share: Double = 256 * Double(weight) / total
      #expect(count > 0 && abs(Double(count) - share) <= max(share / 8, 2), "weight \(weight) has \(count) buckets")
    }
  }

  @Test func `small weights and other schedulers are left alone`() {
    #expect(installed([2, 4, 0]) == [2, 4, 0])
    #expect(installed([100, 100, 100], scheduler: .mh) == [100, 100, 100])
  }

  @Test func `a drained server gets nothing, and the others share the table`() {
    #expect(SourceHashWeights(configured: [100, 100, 100]).scale(servers([100, 0, 100])).map(\.weight) == [1, 0, 1])
    #expect(
      SourceHashWeights(configured: [200, 77, 100]).scale(servers([200, 0, 100])).map(\.weight) == [170, 0, 85]
    )
  }
}
