// The agent's Prometheus metrics, listed in Docs/Reference/Metrics.md.
//
// A state is never a label: each change would make new series, and the old ones would seem to go on.

package enum Metrics {
  package typealias Definition = Metric<StatsReport>

  package static let mediaType = "text/plain; version=0.0.4; charset=utf-8"

  /// All metrics but `up`. Each series has the label `cluster`, since groups of several clusters may have the same name.
  package static let all: [Definition] =
    ofAgent + ofLease + ofPeers + ofCluster + ofGroups + ofMoves + ofRoutes + ofProviders + ofServices + ofBalancing

  /// Whether the agent answers. It has no label, because a silent agent names no cluster.
  package static let up = Metric<Bool>("baton_up", .gauge, "Whether the agent has answered.") { [.init(value: $0)] }

  /// The metrics of an agent that has answered.
  package static func text(_ stats: StatsReport) -> String {
    let common = [(name: "cluster", value: stats.status.cluster)]
    return all.reduce(into: up.text(of: true)) { $0 += $1.text(of: stats, common: common) }
  }

  /// All that is known of an agent that does not answer.
  ///
  /// - Parameter cause: Why it does not, for people who look.
  package static func text(silentBecause cause: String) -> String {
    cause.split(whereSeparator: \.isNewline).map { "# \($0)\n" }.joined() + up.text(of: false)
  }
}

extension Metric.Spans {
  init(_ report: SpansReport) {
    self.init(
      count: report.count,
      sum: report.seconds,
      buckets: report.buckets.map { (bound: $0.seconds, count: $0.count) }
    )
  }
}

extension Timestamp {
  /// Seconds since 1970, as Prometheus counts.
  var inSeconds: Double { Double(milliseconds) / 1_000 }
}
