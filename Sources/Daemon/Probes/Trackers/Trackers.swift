// Creates the clients of probes that watch the host. Kinds that are not configured use no resources.

import Base
import Health
import NIOCore

package enum Trackers {
  /// Creates the client for each kind of `Watch`. This factory is passed to `ProbeRunner`.
  package static let client: WatchClients = { watch, timeout, loop, report in
    switch watch {
    case .process(let watch): ProcessClient(watch, timeout: timeout, on: loop, report: report)
    case .interface(let watch): InterfaceClient(watch, on: loop, report: report)
    case .gateway(let watch): GatewayClient(watch, timeout: timeout, on: loop, report: report)
    case .file(let watch): FileClient(watch, timeout: timeout, on: loop, report: report)
    case .disk(let watch):
      PollingClient(step: "asked the file system", timeout: timeout, on: loop, report: report) { look(at: watch) }
    case .listener(let watch):
      PollingClient(step: "listed the sockets", timeout: timeout, on: loop, report: report) { look(at: watch) }
    }
  }
}

/// Runs a blocking check on a side thread at each probe interval, and reports the outcome. Confined to one event loop.
final class PollingClient: ProbeClient {
  var onStep: ((String) -> Void)?
  private var poller: BlockingPoller<ProbeOutcome>?

  init(
    step: String,
    timeout: TimeAmount,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void,
    look: @escaping @Sendable () -> ProbeOutcome
  ) {
    poller = BlockingPoller(timeout: timeout, on: loop, prepare: { look }) { [weak self] reading, _ in
      switch reading {
      case .success(let outcome):
        self?.onStep?(step)
        report(ProbeResult(outcome: outcome))
      case .failure(let error):
        self?.onStep?("gave up")
        report(ProbeResult(outcome: error.outcome))
      }
    }
  }

  func ask() { poller?.tick() }

  func stop() { poller?.stop() }
}

/// Runs a check and returns its failure, or, if it returns nil, a success with the elapsed time as the latency.
func timed(_ look: () -> ProbeOutcome?) -> ProbeOutcome {
  let start = NIODeadline.now()
  return look() ?? .passed(.nanoseconds((NIODeadline.now() - start).nanoseconds))
}
