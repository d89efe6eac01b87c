// The recent results of a probe, for display: enough to see a trend, and small enough to keep for every probe.

/// The last attempts of one probe.
package struct ProbeHistory: Hashable, Sendable {
  /// One finished attempt.
  package struct Mark: Hashable, Sendable {
    package let verdict: ProbeVerdict
    /// The attempt's duration, or 0 if it did not pass.
    package let microseconds: UInt32

    package init(_ outcome: ProbeOutcome) {
      verdict = ProbeVerdict(outcome)
      guard case .passed(let span) = outcome else {
        microseconds = 0
        return
      }
      let (seconds, attoseconds) = span.components
      microseconds = UInt32(clamping: seconds * 1_000_000 + attoseconds / 1_000_000_000_000)
    }
  }

  /// How many attempts are kept.
  package static let length = 60

  private var ring: [Mark] = []
  private var next = 0
  /// The total number of attempts; `failures` counts those that failed.
  package private(set) var attempts: UInt64 = 0
  package private(set) var failures: UInt64 = 0

  package init() {}

  package mutating func note(_ outcome: ProbeOutcome) {
    attempts += 1
    if !outcome.isSuccess, outcome.isEvidence { failures += 1 }
    if ring.count < Self.length {
      ring.append(Mark(outcome))
    } else {
      ring[next] = Mark(outcome)
      next = (next + 1) % Self.length
    }
  }

  /// The attempts that are kept, oldest first.
  package var marks: [Mark] { Array(ring[next...] + ring[..<next]) }
}

/// One step of a traced probe attempt, with the time from the attempt's start to the step's completion.
package struct ProbeStep: Hashable, Sendable {
  /// Such as "connected".
  package let name: String
  package let after: Duration

  package init(name: String, after: Duration) {
    self.name = name
    self.after = after
  }
}

/// An attempt run at an operator's request.
package struct ProbeTrial: Hashable, Sendable {
  package let outcome: ProbeOutcome
  /// The duration of the attempt.
  package let took: Duration
  /// The steps of the attempt, such as "connected", in order.
  package let steps: [ProbeStep]

  package init(outcome: ProbeOutcome, took: Duration, steps: [ProbeStep]) {
    self.outcome = outcome
    self.took = took
    self.steps = steps
  }
}
