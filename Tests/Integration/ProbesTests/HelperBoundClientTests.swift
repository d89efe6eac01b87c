// A timeout counts against the service only if the helper works.

import Health
import NIOCore
import NIOPosix
import Probes
import Synchronization
import Testing

@Suite struct HelperBoundClientTests {
  /// Ends each attempt at once, with the next of its outcomes.
  private final class ScriptedClient: ProbeClient {
    var onStep: ((String) -> Void)?
    private var outcomes: [ProbeOutcome]
    private let report: (ProbeResult) -> Void

    init(_ outcomes: [ProbeOutcome], report: @escaping (ProbeResult) -> Void) {
      (self.outcomes, self.report) = (outcomes, report)
    }

    func ask() { report(ProbeResult(outcome: outcomes.removeFirst())) }
    func stop() {}
  }

  /// Returns what is reported of these attempts. `problems` are the results of the pings, in their order.
  private func reported(_ attempts: [ProbeOutcome], problems: [String?]) async throws -> [ProbeOutcome] {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let (stream, continuation) = AsyncStream.makeStream(of: ProbeOutcome.self)
    let left = Mutex(problems)
    let ping: @Sendable () -> String? = { left.withLock { $0.removeFirst() } }
    let client = try await loop.submit {
      let client = HelperBoundClient(
        on: loop,
        ping: ping,
        report: { continuation.yield($0.outcome) },
        makeClient: { ScriptedClient(attempts, report: $0) }
      )
      return NIOLoopBound(client, eventLoop: loop)
    }
    .get()
    var results = stream.makeAsyncIterator()
    var outcomes: [ProbeOutcome] = []
    for _ in attempts {
      loop.execute { client.value.ask() }
      if let outcome = await results.next() { outcomes.append(outcome) }
    }
    return outcomes
  }

  @Test(.timeLimit(.minutes(1))) func timeoutsAreExcusedUntilAWholeAttemptHadAHelper() async throws {
    let late: ProbeOutcome = .timeout(.command)
    let outcomes = try await reported([late, late, late, late], problems: [nil, "it hangs", nil, nil])
    #expect(outcomes == [late, .notAsked("it hangs"), .notAsked("it hangs"), late])
  }

  @Test(.timeLimit(.minutes(1))) func anyOtherResultShowsThatTheHelperIsBack() async throws {
    let late: ProbeOutcome = .timeout(.command)
    let outcomes = try await reported([late, .killed(9), late], problems: ["it hangs", nil])
    #expect(outcomes == [.notAsked("it hangs"), .killed(9), late])
  }
}
