// What `baton import` says in the end: the commands that lead from keepalived to Baton with a single outage.

import Base
import Settings

/// The instructions for migrating from keepalived with the imported files.
struct MoveSteps {
  private let files: FirstFiles
  private let settings: ClusterSettings?

  /// - Parameter settings: The content of the file; nil if `--force` wrote one that does not load.
  init(_ files: FirstFiles, settings: ClusterSettings?) {
    (self.files, self.settings) = (files, settings)
  }

  var lines: [String] {
    let folder = files.configuration == FirstFiles.usualPath ? "" : " to /etc/baton"
    guard let settings else {
      return ["Complete the file until `baton check` accepts it, then follow the guide \"From keepalived\"."]
    }
    // After a VRRP master has resigned, a backup waits for a part of this time that depends on its priority.
    let skewTimes: [Duration] = settings.groups.compactMap(\.vrrp).map {
      $0.skew(priority: 0, masterInterval: $0.interval)
    }
    return ["Next, copy both files\(folder) on every host, and run `baton check /etc/baton/baton.yaml` there. Then:"]
      + (skewTimes.max().map(stepsByVRRP) ?? steps(settings))
  }

  private func stepsByVRRP(outage: Duration) -> [String] {
    [
      "  on one host at a time, the master last",
      "      systemctl disable --now keepalived; systemctl enable --now batond",
      "Migrating the master causes an outage of up to \(outage.readable). The guide \"From keepalived\" shows a way without one.",
    ]
  }

  private func steps(_ settings: ClusterSettings) -> [String] {
    let listening: Duration = max(settings.timing.detectionTime(), settings.startupDelay)
    let seconds = Int((listening / .seconds(1)).rounded(.up))
    return [
      "  1. on all hosts but the master",
      "      systemctl disable --now keepalived",
      "  2. on the master",
      "      systemctl disable --now keepalived; systemctl enable --now batond",
      "  3. on all others",
      "      systemctl enable --now batond",
      "Step 2 causes an outage of about \(seconds) s. The guide \"From keepalived\" shows a way without one.",
    ]
  }
}
