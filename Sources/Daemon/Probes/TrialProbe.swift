// A single attempt on an operator's request. It uses its own connections, to show every step, and is not counted.

import Base
import Health
import NIOCore

/// A one-off probe attempt that records its steps. It is confined to one event loop, and retains itself until it ends.
final class TrialProbe {
  private var client: (any ProbeClient)?
  private var steps: [ProbeStep] = []
  private let started = NIODeadline.now()
  private let completion: (ProbeTrial) -> Void
  private var deadline: Scheduled<Void>?

  private init(completion: @escaping (ProbeTrial) -> Void) { self.completion = completion }

  /// Runs one attempt, and passes its outcome and steps to `completion`.
  static func run(
    _ specification: ProbeSpecification,
    watching: WatchClients,
    by prober: ProberLink?,
    on loop: any EventLoop,
    completion: @escaping (ProbeTrial) -> Void
  ) {
    let trial = TrialProbe(completion: completion)
    let client = makeClient(for: specification, watching: watching, by: prober, on: loop) { result in
      trial.finish(result.outcome)
    }
    trial.client = client
    client.onStep = { name in trial.note(name) }
    // A probe that watches the host may report nothing within its timeout, so the trial needs a deadline of its own.
    let timeout = TimeAmount(specification.timeout) + .seconds(1)
    trial.deadline = loop.assumeIsolated().scheduleTask(in: timeout) { trial.finish(.timeout(.answer)) }
    client.ask()
  }

  private var elapsed: Duration { .nanoseconds((NIODeadline.now() - started).nanoseconds) }

  private func note(_ step: String) { steps.append(ProbeStep(name: step, after: elapsed)) }

  private func finish(_ outcome: ProbeOutcome) {
    guard let client else { return }
    self.client = nil
    deadline?.cancel()
    client.stop()
    completion(ProbeTrial(outcome: outcome, took: elapsed, steps: steps))
  }
}
