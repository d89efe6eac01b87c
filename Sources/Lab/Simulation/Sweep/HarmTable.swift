// The manual's table of lesser harms: a fixed list of histories with several faults, and what they have come to.

/// Counts the histories that have each harm.
package struct HarmTable: Sendable, CustomStringConvertible {
  /// A column's histories, each with its name.
  package typealias Histories = [(name: String, run: @Sendable () -> Outcome)]

  private var columns: [(title: String, outcomes: [Outcome])] = []

  /// One in so many of the sweep's histories with several faults is on the list.
  private static let sample: Int = 8
  private static let seeds: ClosedRange<UInt64> = 1...1024

  package static var list: [(title: String, histories: Histories)] {
    let pairs: [Combination] = Combination.pairsOfFaults(round: 0)
    let others: [Combination] = Combination.singles() + Combination.pairsOfSettings(round: 0)
    let random: Histories = seeds.map { seed in
      ("seed \(seed)", { Swarm.scenario(seed: seed, Swarm.climate(of: seed)).run() })
    }
    return [
      ("Pairs of faults", histories(of: pairs)),
      ("A fault in a ride-through", histories(of: others.filter(\.hasSeveralFaults))), ("Random faults", random),
    ]
  }

  private static func histories(of combinations: [Combination]) -> Histories {
    combinations.filter { $0.isInSample(oneIn: sample) }.map { combination in
      ("\(combination)", { combination.run(exceptions: .standard) })
    }
  }

  package init() {}

  package mutating func addColumn(_ title: String, _ outcomes: [Outcome]) { columns.append((title, outcomes)) }

  /// The table in Markdown.
  package var description: String {
    let head: [[String]] = [
      [""] + columns.map(\.title), ["---"] + columns.map { _ in "--:" },
      ["Histories"] + columns.map { "\($0.outcomes.count)" },
    ]
    let rows: [[String]] = Harm.allCases.map { harm in [harm.rawValue] + columns.map { Self.cell(harm, $0.outcomes) } }
    return (head + rows).map { "| \($0.joined(separator: " | ")) |" }.joined(separator: "\n")
  }

  private static func cell(_ harm: Harm, _ outcomes: [Outcome]) -> String {
    let harmed: [[Finding]] = outcomes.map { $0.harms.filter { $0.harm == harm } }.filter { !$0.isEmpty }
    guard !harmed.isEmpty else { return "0" }
    var worst = Extent()
    for finding in harmed.joined() { worst.widen(to: finding.extent) }
    if worst.time != nil { worst.moves = nil }
    return "\(harmed.count) (\(worst))"
  }
}

extension Outcome {
  /// The lesser harms, without those that one of the faults may do by itself.
  package var harms: [Finding] { findings.filter { $0.harm != nil && $0.excuses.isEmpty } }
}
