// `simulate variants`: the histories that must come out well whatever the luck.

import ArgumentParser
import Simulation

struct RunVariants: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "variants",
    abstract: "Runs the built-in scenarios that are repeated with different seeds and timings."
  )

  @OptionGroup var fingerprints: Fingerprints

  func run() throws {
    var (runs, failures): (Int, Int) = (0, 0)
    for variants in Variants.all {
      for scenario in try variants.scenarios() {
        runs += 1
        let outcome: Outcome = scenario.run()
        fingerprints.show(outcome.fingerprint, of: "variant \(runs), \(variants.name)")
        guard let violation = outcome.violation else { continue }
        failures += 1
        print("\(variants.name): \(violation)\n\(scenario.text)")
      }
    }
    print("\(runs) variants, \(failures) failures")
    if failures > 0 { throw ExitCode.failure }
  }
}
