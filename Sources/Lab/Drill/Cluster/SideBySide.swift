// Runs several labs at once. That suits measurements that count events, since such labs mostly wait.

import Synchronization
import Testbed

/// A measurement in a cluster of its own, which does not need the processor to itself.
protocol CountingRun {
  func run() throws(DrillError) -> Finding
}

enum SideBySide {
  /// Gives each run a thread, and reports the findings in order, each with the index of its run.
  ///
  /// - Throws: The first error, after all runs have ended.
  static func run(_ runs: [any CountingRun], report: (Int, Finding) -> Void) throws(DrillError) {
    let findings = Mutex<[Int: Finding]>([:])
    var workers: [Worker] = []
    for number in runs.indices {
      // Safe, since only the worker uses the cluster until it is joined.
      nonisolated(unsafe) let run: any CountingRun = runs[number]
      // Clients that all started at once would stall the daemons.
      MonotonicClock.sleep(for: .milliseconds(250))
      workers.append(
        try Worker { () throws(DrillError) in
          let finding: Finding = try run.run()
          findings.withLock { $0[number] = finding }
        }
      )
    }
    var failure: DrillError?
    for (number, worker) in workers.enumerated() {
      do throws(DrillError) { try worker.join() } catch { failure = failure ?? error }
      if let finding = findings.withLock({ $0[number] }) { report(number, finding) }
    }
    if let failure { throw failure }
  }

  /// Leaves servers and clients to their lab, since `Cluster.tearDown` searches /proc several times for each.
  static func remove<Plan>(_ clusters: [Cluster<Plan>]) {
    for cluster in clusters { _ = try? cluster.watch?.stop() }
    for daemon in clusters.flatMap({ $0.orderedDaemons }) { daemon.end() }
    for cluster in clusters { cluster.lab.tearDown() }
  }
}
