// Generated files of keepalived are refused, or give one master beside the real keepalived. `SEEDS="17 42"` tries just those.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("Beside keepalived", .enabled(if: Tool.find("keepalived") != nil, "needs keepalived"))
  struct CoexistenceTests {
    @Test("A few generated files give no second master")
    func few() throws {
      let chosen: [UInt64]? = getenv("SEEDS").map {
        String(cString: $0).split(separator: " ").compactMap { UInt64($0) }
      }
      try compare(seeds: chosen ?? Array(1...6))
    }

    @Test("Two hundred generated files give no second master")
    func many() throws {
      try compare(seeds: Array(1...200))
    }

    private func compare(seeds: [UInt64]) throws {
      let outcomes: [UInt64: Coexistence.Outcome] = try Coexistence(programs: BatonTests.programs)
        .run(seeds: seeds, labs: 8)
      #expect(outcomes.count == seeds.count)
      for seed in seeds {
        if case .failed(let account)? = outcomes[seed] { Issue.record("seed \(seed): \(account)") }
      }
      let (moved, refused): (Int, Int) = (
        outcomes.values.count { $0 == .moved }, outcomes.values.count { $0 == .refused }
      )
      print("Of \(seeds.count) files, \(moved) moved there and back, and \(refused) were refused.")
      #expect(moved > refused)
    }
  }
}
