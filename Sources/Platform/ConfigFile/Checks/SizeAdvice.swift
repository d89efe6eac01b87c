// A larger cluster may well work, so its size is only a warning.

import Health
import Settings

/// Warns of a cluster that exceeds the sizes which Baton is benchmarked with.
enum SizeAdvice {
  private static let mostGroups: Int = 1000
  /// In all groups together.
  private static let mostVIPs: Int = 2500
  /// On one node, in a second.
  private static let mostProbeAttempts: Int = 1000

  static func give(on settings: ClusterSettings, to diagnostics: DiagnosticCollector) {
    let rates: [Double] = settings.distinctProbes.map { Duration.seconds(1) / $0.interval }
    let attempts = Int(rates.reduce(0, +).rounded())
    let drill: String = "time a failover with `baton drill`, and raise `heartbeat.interval` if leases expire"
    let sizes: [(count: Int, most: Int, noun: String, remedy: String)] = [
      (settings.groups.count, mostGroups, "groups", drill),
      (settings.addressCount, mostVIPs, "VIPs", drill),
      (
        attempts, mostProbeAttempts, "probe attempts a second", "raise the probes' `interval` if batond is short of CPU"
      ),
    ]
    for size in sizes where size.count > size.most {
      let message: String = "\(size.count) \(size.noun) are more than the \(size.most) that Baton is benchmarked with"
      diagnostics.warning(at: .wholeFile, message, size.remedy)
    }
  }
}
