// The first and the last line of a drill: what will happen and for how long; what came out, and what to do now.

import Base

extension DrillSuite {
  /// What is about to happen, and how long it takes.
  package var announcement: String {
    let runs = repeats * agents.count
    let lasting = duration * scenarios.count(where: \.lasts)
    // A lab is built and settles for each run.
    let expected = ((Duration.seconds(2) + interval * 15) * scenarios.count + lasting) * runs
    let ways = scenarios.count == 1 ? "one way" : "\(scenarios.count) ways"
    let minutes = max(1, Int((expected / .seconds(60)).rounded()))
    return "Breaks a pair of hosts, made of network namespaces of this machine, in \(ways), with a heartbeat every "
      + "\(interval.readable). This takes about \(minutes == 1 ? "a minute" : "\(minutes) minutes")."
  }
}

package struct Conclusion: Sendable {
  /// The exit status: 0 when each row was judged and passed, 1 when one was missed, else 2.
  package let status: Int32
  /// A command that repeats the rows that did not pass, if any, and then the result in one sentence.
  package let text: String

  /// - Parameters:
  ///   - results: What the scenarios showed.
  ///   - interval: The time between two heartbeats.
  package init(_ results: [DrillSuite.Result], interval: Duration) {
    var missed: [Scenario] = []
    var open: [Scenario] = []
    for result in results {
      switch result.verdict {
      case .pass: break
      case .missed: missed.append(result.scenario)
      case .notJudged: open.append(result.scenario)
      case nil: if !result.failures.isEmpty { open.append(result.scenario) }
      }
    }
    let judged = results.count(where: \.isJudged)
    let mode: String = results.contains { $0.lenientJudge != nil } ? " --lenient" : ""
    func command(_ scenarios: [Scenario], _ more: String = "") -> String {
      "etc/failover-drill --no-build\(mode) --interval \(interval.nanoseconds / 1_000_000)ms"
        + scenarios.map { " --scenario \($0.rawValue)" }.joined() + more
    }
    if !missed.isEmpty {
      status = 1
      text =
        "To see whether it happens again:\n  \(command(missed, " --repeat 5"))\n\n"
        + "The drill failed in \(missed.count) of \(judged) scenarios, for the reasons above."
    } else if !open.isEmpty {
      status = 2
      text =
        "To try again when this machine is less busy:\n  \(command(open))\n\n"
        + "Nothing was missed, but \(open.count) of \(results.count) rows could not be judged, for the reasons above."
    } else {
      status = 0
      text =
        judged == 0
        ? "Nothing was held to a budget." : "Baton passed \(judged == 1 ? "the scenario" : "all \(judged) scenarios")."
    }
  }
}
