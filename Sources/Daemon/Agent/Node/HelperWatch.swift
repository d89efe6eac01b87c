// Pings the helper, so that status and log name it while it does not work. Its keeper or systemd replaces it.

import Glibc
import Journal
import Synchronization
import System

/// Watches the helper on a thread of its own, if there is a helper. Any thread may use it.
final class HelperWatch: Sendable {
  private let isStopped = Atomic<Bool>(false)

  private static let secondsBetweenPings: UInt32 = 2
  /// This is longer than the helper waits for the runner, so that the right one is named.
  private static let secondsForAnswer: Int = 3

  init(_ services: Services) {
    guard HelperLink.isThere else { return }
    SideThread.insist { [self] in
      var known: String?
      while true {
        sleep(Self.secondsBetweenPings)
        guard !isStopped.load(ordering: .relaxed) else { return }
        let problem: String? = HelperLink.problem(seconds: Self.secondsForAnswer)
        guard problem != known else { continue }
        if known == nil, let problem { services.journal.warn("hooks and exec probes cannot run: \(problem)") }
        services.show(helperProblem: problem)
        known = problem
      }
    }
  }

  func stop() { isStopped.store(true, ordering: .relaxed) }
}
