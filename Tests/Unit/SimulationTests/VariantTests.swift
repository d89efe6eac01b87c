// The first two of each kind of variant, where they are short. Tests/seeds runs all of them in an optimised build.

import Simulation
import Testing

@Suite("Variants")
struct VariantTests {
  @Test("comes out well each time", arguments: Variants.all.map(\.name))
  func variants(name: String) throws {
    let variants: Variants = try #require(Variants.all.first { $0.name == name })
    for scenario in try variants.scenarios().prefix(2) where scenario.isShort {
      #expect(scenario.run().violation == nil, "\(scenario.text)")
    }
  }
}
