// Injects a thousand failures at random moments, to find bugs that occur once in a hundred runs. Daemons mostly wait, so
// several labs run at the same time.

import Base
import Election
import Settings
import Synchronization
import Testbed

/// Many runs of one kind, each drawn from a seed.
package struct Campaign: Sendable {
  package let kind: Trial.Kind
  package let agent: any FailoverAgent
  /// The time between two heartbeats.
  package var interval = ClusterSettings.defaultInterval
  package var runs = 1_000
  /// The seed of the first run; each further one has the next number.
  package var seed = UInt64.random(in: 0..<1_000_000_000)
  /// How long a takeover may take after a death was detected.
  package var takeover: Duration = .milliseconds(20)
  /// How many labs at the same time.
  package var labs = 8
  /// No further run begins after this time.
  package var limit: Duration = .seconds(1_800)
  /// Whether the host with the higher priority takes the VIP back. Otherwise the hosts alternate as master.
  package var preempt = false
  /// Whether the agents run with real-time priority.
  package var realtime = false

  package init(_ kind: Trial.Kind, agent: any FailoverAgent) {
    self.kind = kind
    self.agent = agent
  }

  package struct Result: Sendable {
    /// The outcomes, in the order of their seeds.
    package fileprivate(set) var outcomes: [Outcome] = []
    /// Why a run did not take place.
    package fileprivate(set) var errors: [String] = []

    /// The runs that failed.
    package var failed: [Outcome] { outcomes.filter { !$0.failures.isEmpty } }
  }

  /// Does all runs.
  ///
  /// - Parameters:
  ///   - workspace: Where the labs are built.
  ///   - narrate: Is told of each run when it has ended; from several threads.
  package func run(workspace: Workspace, narrate: @escaping @Sendable (String) -> Void) -> Result {
    let end = MonotonicClock.now + limit
    let progress = Progress()
    var workers: [Worker] = []
    var failure: DrillError?
    do throws(DrillError) {
      for number in 0..<min(labs, runs) {
        workers.append(
          try Worker { () throws(DrillError) in
            var series = TrialSeries(self, workspace: workspace, number: number)
            defer { series.tearDown() }
            while MonotonicClock.now < end, let index = progress.next(below: runs) {
              let outcome = try series.run(Trial(kind, seed: seed &+ UInt64(index), interval: interval))
              narrate(progress.add(outcome, of: runs))
            }
          }
        )
      }
    } catch {
      failure = error
    }
    var result = Result()
    for worker in workers {
      // A lab that could not be built is not retried, and the other labs take its runs.
      do throws(DrillError) { try worker.join() } catch { result.errors.append(error.description) }
    }
    if let failure { result.errors.append(failure.description) }
    result.outcomes = progress.outcomes
    return result
  }

  /// The counter of runs and their outcomes, shared between the labs' threads.
  private final class Progress: Sendable {
    private let state = Mutex((begun: 0, outcomes: [Outcome]()))

    var outcomes: [Outcome] { state.withLock { $0.outcomes.sorted { $0.trial.seed < $1.trial.seed } } }

    /// The number of the run to do next, if there is one.
    func next(below runs: Int) -> Int? {
      state.withLock { state in
        guard state.begun < runs else { return nil }
        state.begun += 1
        return state.begun - 1
      }
    }

    /// Records an outcome, and returns a progress line for it.
    func add(_ outcome: Outcome, of runs: Int) -> String {
      let ended = state.withLock { state in
        state.outcomes.append(outcome)
        return state.outcomes.count
      }
      return "\(ended) of \(runs), " + outcome.summary
    }
  }
}
