// `simulate harms`: the table of lesser harms.

import ArgumentParser
import Simulation

struct Harms: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Runs a fixed list of histories with several faults, and prints the manual's table of lesser harms.",
    discussion: "It fails if a history breaks a promise."
  )

  @Flag(help: "Also print a line for each harm, to compare two builds.") var list: Bool = false

  func run() throws {
    var table = HarmTable()
    var isBroken: Bool = false
    for (title, histories) in HarmTable.list {
      let outcomes: [Outcome] = histories.mapInParallel { $0.run() }
      table.addColumn(title, outcomes)
      for (history, outcome) in zip(histories, outcomes) {
        if list { for harm in outcome.harms { print("\(history.name): \(harm)") } }
        guard let violation = outcome.violation else { continue }
        print("\(history.name): \(violation)")
        isBroken = true
      }
    }
    print(table)
    if isBroken { throw ExitCode.failure }
  }
}
