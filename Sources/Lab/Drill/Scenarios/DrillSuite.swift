// The whole drill: every scenario asked for, as often as asked for, for each agent in turn, so that two agents that
// are compared have met the same machine at nearly the same time.

import Base
import Election
import Settings
import Testbed

package struct DrillSuite {
  /// Which scenarios, in order.
  package var scenarios = Scenario.allCases
  /// The agents: the first is judged by the budgets, the others are there for comparison.
  package var agents: [any FailoverAgent]
  /// Whether the first agent is judged; a yardstick alone is not.
  package var judgesFirst = true
  /// Whether `LenientJudge` decides instead of the exact budgets.
  package var isLenient: Bool = false
  /// The time between two heartbeats.
  package var interval = ClusterSettings.defaultInterval
  /// How often to run each scenario.
  package var repeats = 1
  /// How long loss, attack and stress last.
  package var duration: Duration = .seconds(60)
  /// Whether the address has a MAC address that moves along.
  package var virtualMAC = false
  /// Whether only the route of the group leads to the clients.
  package var hasRoute = false

  package init(agents: [any FailoverAgent]) {
    self.agents = agents
  }

  /// One agent's runs of one scenario.
  package struct Result: Sendable {
    package let scenario: Scenario
    /// To whom.
    package let agent: String
    package let budget: Budget
    /// What it cost; empty when the agent cannot take part.
    package var runs: [Measurement] = []
    /// Why a run did not take place.
    package var failures: [String] = []
    /// Why the agent cannot take part on this machine, if so.
    package var obstacle: String?
    /// Whether this agent is held to the budget.
    package let isJudged: Bool
    /// Nil where the exact budget decides.
    var lenientJudge: LenientJudge?
    /// Why runs were discarded and repeated.
    var repetitions: [String] = []

    /// What it amounts to; nil for an agent that is there for comparison.
    package var verdict: Verdict? {
      guard isJudged else { return nil }
      if let obstacle { return .notJudged([obstacle]) }
      guard failures.isEmpty else { return .missed(failures) }
      guard let lenientJudge, !runs.isEmpty else { return budget.verdict(on: runs) }
      let faults: [String] = runs.flatMap(lenientJudge.faults)
      return faults.isEmpty ? .pass : .missed(faults)
    }

    /// Everything that the lenient judge has excused.
    var remarks: [String] { repetitions + runs.flatMap { lenientJudge?.remarks(on: $0) ?? [] } }

    /// Adds a run. One that the lenient judge doubts is repeated a few times, and the last attempt counts.
    mutating func add(_ attempt: () -> ScenarioRun.Watched) {
      var last: ScenarioRun.Watched = attempt()
      for _ in 0..<DrillSuite.furtherRuns {
        guard let doubt = doubt(about: last) else { break }
        repetitions.append("repeated after a stall of \(last.stall.readable): \(doubt)")
        last = attempt()
      }
      switch last.outcome {
      case .success(let measurement): runs.append(measurement)
      case .failure(let error): failures.append(error.description)
      }
    }

    private func doubt(about run: ScenarioRun.Watched) -> String? {
      guard let lenientJudge else { return nil }
      switch run.outcome {
      case .success(let measurement): return lenientJudge.doubts(about: measurement).first
      case .failure(let error):
        return lenientJudge.isDisturbing(run.stall) ? "could not \(error.operation) \(error.object)" : nil
      }
    }

    /// The run that the machine disturbed most, if any.
    var noisiest: Int? {
      let noisiest = runs.indices.max { noise(of: runs[$0]) < noise(of: runs[$1]) }
      return noisiest.flatMap { noise(of: runs[$0]) > Reading.resolution ? $0 : nil }
    }

    private func noise(of run: Measurement) -> Duration {
      max(run.outage - run.certainOutage, run.changes > budget.takeovers ?? .max ? run.standstill : .zero)
    }
  }

  /// Runs everything.
  ///
  /// - Parameters:
  ///   - workspace: Where the labs are built.
  ///   - narrate: Is told what happens while it happens.
  package func run(workspace: Workspace, narrate: (String) -> Void) -> [Result] {
    var results: [Result] = []
    for scenario in scenarios {
      var these = agents.enumerated().map { number, agent in
        var budget: Budget = scenario.budget(interval: interval, virtualMAC: virtualMAC)
        budget.allowsHanging = !agent.resetsConnections
        let isJudged: Bool = number == 0 && judgesFirst
        return Result(
          scenario: scenario,
          agent: agent.name,
          budget: budget,
          obstacle: scenario.obstacle ?? agent.obstacle(to: scenario),
          isJudged: isJudged,
          lenientJudge: isJudged && isLenient ? LenientJudge(scenario, budget: budget, interval: interval) : nil
        )
      }
      for number in 0..<repeats {
        for (index, agent) in agents.enumerated() {
          let run = repeats > 1 ? " (\(number + 1) of \(repeats))" : ""
          narrate("\(scenario.rawValue), \(agent.name)\(run): \(scenario.summary)")
          if let obstacle = these[index].obstacle {
            narrate("  left out: \(obstacle)")
            continue
          }
          these[index].add { exercise(scenario, agent, number, workspace, narrate) }
        }
      }
      repeatUnjudged(&these[0], workspace, narrate)
      results += these
    }
    return results
  }

  /// How many further runs a scenario gets for a verdict.
  private static let furtherRuns = 5

  /// Repeats a scenario that cannot be judged yet. A run takes the place of the one that the machine disturbed most; where
  /// it disturbed none, more runs tell.
  private func repeatUnjudged(_ result: inout Result, _ workspace: Workspace, _ narrate: (String) -> Void) {
    for further in 1...Self.furtherRuns {
      guard !result.runs.isEmpty, case .notJudged(let reasons) = result.verdict else { return }
      narrate("  not judged yet: \(reasons.joined(separator: "; "))")
      narrate("\(result.scenario.rawValue), \(result.agent): once more (\(further) of at most \(Self.furtherRuns))")
      switch exercise(result.scenario, agents[0], result.runs.count, workspace, narrate).outcome {
      case .success(let measurement):
        if let noisiest = result.noisiest {
          result.runs[noisiest] = measurement
        } else {
          result.runs.append(measurement)
        }
      case .failure(let error): result.failures.append(error.description)
      }
    }
  }

  /// One run.
  private func exercise(
    _ scenario: Scenario,
    _ agent: any FailoverAgent,
    _ number: Int,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) -> ScenarioRun.Watched {
    withoutActuallyEscaping(narrate) { narrate in
      var exercise = ScenarioRun(scenario: scenario, agent: agent, interval: interval)
      exercise.duration = duration
      exercise.virtualMAC = virtualMAC
      exercise.hasRoute = hasRoute
      // Each run has its own part of the time between two heartbeats.
      exercise.phase = (Double(number % repeats) + .random(in: 0..<1)) / Double(repeats)
      exercise.narrate = { narrate("  " + $0) }
      let run: ScenarioRun.Watched = exercise.attempt(workspace: workspace)
      switch run.outcome {
      case .success(let measurement):
        narrate("  \(measurement.summary)")
        for line in measurement.problems + measurement.logs { narrate("  " + line) }
      case .failure(let error): narrate("  could not run: \(error)")
      }
      return run
    }
  }
}

extension Measurement {
  /// The figures in a line.
  package var summary: String {
    "outage \(outage.readable), \(lost) of \(attempts) probes lost, two hosts answered for \(twoHosts.readable), "
      + "\(takeovers) takeovers; connections: \(connections.summary), the slowest new one \(slowestConnection.readable); "
      + "the client itself was at most \(noise.readable) late"
  }
}
