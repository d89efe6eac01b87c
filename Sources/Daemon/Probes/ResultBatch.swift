// Batches the probe results of one event loop iteration, because each delivery wakes another thread.

import Health
import NIOCore

/// Collects results and delivers them before the event loop sleeps. Confined to one event loop.
final class ResultBatch {
  private let loop: any EventLoop
  private let report: ProbeRunner.Report
  private var results: [ProbeRunner.Finished] = []

  init(on loop: any EventLoop, report: @escaping ProbeRunner.Report) {
    self.loop = loop
    self.report = report
  }

  func add(_ result: ProbeResult, of key: ProbeKey) {
    // A task queued from the event loop runs after all pending I/O has been handled, and before the loop sleeps.
    if results.isEmpty { loop.assumeIsolated().execute { [self] in handOver() } }
    results.append((key, result))
  }

  /// Delivers the collected results immediately.
  func handOver() {
    guard !results.isEmpty else { return }
    report(results)
    results.removeAll(keepingCapacity: true)
  }
}
