// The drill's report as text: one row for each agent and scenario, then the missed budgets.

import Base

/// The results of a drill as text.
package enum Report {
  /// The table and its remarks.
  ///
  /// - Parameter interval: The time between two heartbeats.
  package static func text(_ results: [DrillSuite.Result], interval: Duration) -> String {
    var table = TextTable(
      header: [
        "scenario", "agent", "client outage", "worst", "lost probes", "two hosts", "takeovers", "finished", "reset",
        "within", "hung", "slowest new", "budget", "verdict",
      ],
      rightAligned: [2, 3, 4, 5, 6, 7, 8, 9, 10, 11]
    )
    var scenario: Scenario?
    for result in results {
      table.add([result.scenario == scenario ? "" : result.scenario.rawValue] + cells(of: result))
      scenario = result.scenario
    }
    var lines = table.lines
    let remarks = results.flatMap(remarks)
    if !remarks.isEmpty { lines += [""] + remarks }
    let runs = results.flatMap(\.runs)
    let noise = runs.map(\.noise).max() ?? .zero
    let slowest = runs.map(\.slowestAnswer).max() ?? .zero
    lines += [
      "",
      "Outage: the longest time in which no attempt to get an answer succeeded (median of the runs, and the worst).",
      "Two hosts: how long two hosts answered for the address (the worst run; ≥ to its end).",
      "Finished, reset, hung: what became of \(ResetWatch.count) idle connections in each run. Within: from the fault "
        + "to the last reset.",
      "Slowest new: the longest that a new connection took; TCP repeats a lost SYN after a second.",
      "The drill's own noise: the client was at most \(noise.readable) late, the slowest answer took \(slowest.readable).",
      "",
      Conclusion(results, interval: interval).text,
    ]
    return lines.joined(separator: "\n")
  }

  private static func cells(of result: DrillSuite.Result) -> [String] {
    guard !result.runs.isEmpty else {
      let blanks: [String] = Array(repeating: "", count: 10)
      return [result.agent, result.failures.isEmpty ? "n/a" : "failed"] + blanks + [result.verdict?.word ?? ""]
    }
    let runs = result.runs
    let tallies: [ConnectionTally] = runs.map(\.connections)
    return [
      result.agent,
      runs.map(\.outage).median.readable,
      (runs.map(\.outage).max() ?? .zero).readable,
      String(runs.map(\.lost).max() ?? 0),
      twoHosts(runs),
      String(runs.map(\.takeovers).max() ?? 0),
      String(tallies.map(\.finished).reduce(0, +)),
      String(tallies.map(\.resets.count).reduce(0, +)),
      tallies.compactMap(\.slowestReset).max()?.readable ?? "",
      String(tallies.map(\.hung).reduce(0, +)),
      (runs.map(\.slowestConnection).max() ?? .zero).readable,
      result.isJudged ? result.budget.summary : "",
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
  }
}
