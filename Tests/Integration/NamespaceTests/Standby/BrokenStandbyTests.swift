// A passing `diagnose` promises a failover. `SEEDS="17 42"` draws other hooks, deaths and moments.

import Base
import Glibc
import Testbed
import Testing

@testable import Drill

extension BatonTests {
  @Suite struct BrokenStandbyTests {
    private enum Death: CaseIterable { case powerOff, kill, stop }

    @Test func `either the failover works or diagnose has failed`() throws {
      let seeds = getenv("SEEDS").map { String(cString: $0).split(separator: " ").compactMap { UInt64($0) } } ?? [1]
      try #require(!seeds.isEmpty, "SEEDS takes numbers")
      var table = TextTable(header: ["SEED", "STANDBY", "MASTER", "FAILOVER", "DIAGNOSE BEFOREHAND"])
      defer { print(table.lines.joined(separator: "\n")) }
      for seed in seeds {
        var dice = SeededGenerator(seed: seed)
        for fault in StandbyFault.allCases {
          try Cluster.inLab { pair in table.add(try ["\(seed)"] + run(fault, in: StandbyLab(pair), &dice)) }
        }
      }
    }

    private func run(_ fault: StandbyFault, in lab: StandbyLab, _ dice: inout SeededGenerator) throws -> [String] {
      let pair = lab.pair
      let hook = Bool.random(using: &dice) ? "master" : "before-promote"
      let death = try #require(Death.allCases.randomElement(using: &dice))
      let name = "\(fault)" + (fault.isOfHook ? " (\(hook))" : "")
      var alarm = try lab.alarm()
      try #require(alarm == nil, "before \(name)")

      try fault.inject(into: lab, hook: hook)
      // The limit covers the helper's periodic test of programs.
      if !fault.isHarmless { _ = try happens(within: .seconds(10)) { try lab.alarm() != nil } }
      // An alarm counts only if it lasts.
      MonotonicClock.sleep(for: .milliseconds(Int.random(in: 500...1500, using: &dice)))
      alarm = try lab.alarm()

      if death == .powerOff { try pair.inject(.powerOff(pair.alpha)) }
      try pair.end(pair.alpha, by: death == .stop ? SIGTERM : SIGKILL)
      let works = happens(within: .seconds(alarm == nil ? 20 : 3)) { lab.serves(pair.beta) }
      #expect(fault.isHarmless ? works && alarm == nil : works || alarm != nil, "\(name), then \(death)")
      return [name, "\(death)", works ? "works" : "fails", alarm ?? "passes"]
    }

    private func happens(within span: Duration, _ condition: () throws -> Bool) rethrows -> Bool {
      let end = MonotonicClock.now + span
      while MonotonicClock.now < end {
        if try condition() { return true }
        MonotonicClock.sleep(for: .milliseconds(300))
      }
      return false
    }
  }
}
