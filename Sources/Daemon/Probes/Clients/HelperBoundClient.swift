// An exec probe, or a file that only root may read, also times out when the helper hangs. A timeout therefore counts
// against the service only once the helper has answered a ping.

import Health
import NIOCore
import System

/// Wraps a client that may depend on the helper. Confined to one event loop.
package final class HelperBoundClient: ProbeClient {
  package typealias Report = (ProbeResult) -> Void

  private var client: (any ProbeClient)?
  private let loop: any EventLoop
  private let ping: @Sendable () -> String?
  private let report: Report
  /// The latest timeout, while it waits for a ping.
  private var held: ProbeResult?
  private var isPinging: Bool = false
  /// Why the previous timeout was excused. The next one is too, since the helper may have come back just before the ping.
  private var lastProblem: String?

  package var onStep: ((String) -> Void)? {
    get { client?.onStep }
    set { client?.onStep = newValue }
  }

  /// - Parameter ping: Returns why the helper does not work. It runs on a thread of its own.
  package init(
    on loop: any EventLoop,
    ping: @escaping @Sendable () -> String? = { HelperLink.problem(seconds: 1) },
    report: @escaping Report,
    makeClient: (@escaping Report) -> any ProbeClient
  ) {
    (self.loop, self.ping, self.report) = (loop, ping, report)
    client = makeClient { [weak self] result in self?.take(result) }
  }

  package func ask() { if held == nil { client?.ask() } }

  package func stop() {
    held = nil
    client?.stop()
  }

  package func yield() { client?.yield() }

  private func take(_ result: ProbeResult) {
    guard case .timeout = result.outcome else {
      held = nil
      if result.outcome.isEvidence { lastProblem = nil }
      return report(result)
    }
    held = result
    guard !isPinging else { return }
    let here = NIOLoopBound(self, eventLoop: loop)
    isPinging = SideThread.start { [ping] in
      let problem: String? = ping()
      here.eventLoop.execute { here.value.settle(problem) }
    }
    if !isPinging { settle("\(Errno.noThread)") }
  }

  private func settle(_ problem: String?) {
    isPinging = false
    guard let result: ProbeResult = held.take() else { return }
    let excuse: String? = problem ?? lastProblem
    lastProblem = problem
    report(excuse.map { ProbeResult(outcome: .notAsked($0)) } ?? result)
  }
}
