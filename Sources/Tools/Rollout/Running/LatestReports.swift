// A status of many groups is the largest cost of a run, so checks that follow each other at once share one.

/// The daemons' reports since the run last waited or changed something.
final class LatestReports {
  private var reports: [String: DaemonState] = [:]

  /// Nil if the node does not run.
  func report(of node: String, on host: any RemoteHost, at place: DaemonLocation) throws(RolloutError) -> DaemonState? {
    if reports[node] == nil, let daemon = try host.daemon(at: place), daemon.node == node { reports[node] = daemon }
    return reports[node]
  }

  func discard() { reports = [:] }
}
