// The drill's report as text: one row for each agent and scenario, then the missed budgets. The table fits 100
// columns; the progress messages and the JSON have further figures.

import Base

/// The results of a drill as text.
package enum Report {
  /// The table and its remarks.
  ///
  /// - Parameter interval: The time between two heartbeats.
  package static func text(_ results: [DrillSuite.Result], interval: Duration) -> String {
    let header: [String] = [
      "scenario" + (results.first.map { " (\($0.agent))" } ?? ""), "outage", "worst", "budget", "two hosts",
      "takeovers", "reset", "hung", "verdict",
    ]
    let isRepeated: Bool = results.contains { $0.runs.count > 1 }
    func shown(_ row: [String]) -> [String] { zip(header, row).filter { isRepeated || $0.0 != "worst" }.map(\.1) }
    var table = TextTable(header: shown(header), rightAligned: Set(1..<shown(header).count - 1))
    var scenario: Scenario?
    for result in results {
      let name: String = result.scenario == scenario ? "  " + result.agent : result.scenario.rawValue
      table.add(shown([name] + cells(of: result)))
      scenario = result.scenario
    }
    var lines = table.lines
    let remarks = results.flatMap(remarks)
    if !remarks.isEmpty { lines += [""] + remarks }
    let stall: Duration = results.flatMap(\.runs).map(\.longestStall).max() ?? .zero
    lines += [
      "",
      "Outage: the longest time in which no new connection was served; of several runs, the median.",
      "Two hosts: how long both answered for the VIP, as a pair does in a partition (≥: to the run's end).",
      "Reset, hung: what became of the \(ResetWatch.count) idle connections of each run. The others survived.",
      "The longest stall of this machine was \(stall.readable).",
      "",
      Conclusion(results, interval: interval).text,
    ]
    return lines.joined(separator: "\n")
  }

  private static func cells(of result: DrillSuite.Result) -> [String] {
    guard !result.runs.isEmpty else {
      let blanks: [String] = Array(repeating: "", count: 6)
      return [result.failures.isEmpty ? "n/a" : "failed"] + blanks + [result.verdict?.word ?? ""]
    }
    let runs = result.runs
    let tallies: [ConnectionTally] = runs.map(\.connections)
    return [
      runs.map(\.outage).median.readable,
      (runs.map(\.outage).max() ?? .zero).readable,
      result.isJudged ? result.budget.outage?.readable ?? "" : "",
      twoHosts(runs),
      String(runs.map(\.takeovers).max() ?? 0),
      String(tallies.map(\.resets.count).reduce(0, +)),
      String(tallies.map(\.hung).reduce(0, +)),
      result.verdict?.word ?? "",
    ]
  }

  private static func twoHosts(_ runs: [Measurement]) -> String {
    let longest = (runs.map(\.twoHosts).max() ?? .zero).readable
    return runs.contains(where: \.twoHostsToTheEnd) ? "≥ " + longest : longest
  }

  private static func remarks(on result: DrillSuite.Result) -> [String] {
    guard let verdict = result.verdict else {
      return result.failures.map { "failed \(result.scenario.rawValue), \(result.agent): \($0)" }
    }
    return verdict.reasons.map { "\(verdict.word) \(result.scenario.rawValue): \($0)" }
      + result.remarks.map { "remark on \(result.scenario.rawValue): \($0)" }
  }
}
