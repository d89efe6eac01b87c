// What `baton import` says in the end: the commands that lead from keepalived to Baton with a single outage.

import Base
import Settings

/// The instructions for migrating from keepalived with the imported files.
struct MoveSteps {
  private let nodes: [String]
  private let files: FirstFiles
  private let settings: ClusterSettings?

  /// - Parameters:
  ///   - nodes: The hosts' names.
  ///   - settings: The content of the file; nil if `--force` wrote one that does not load.
  init(nodes: [String], _ files: FirstFiles, settings: ClusterSettings?) {
    (self.nodes, self.files, self.settings) = (nodes, files, settings)
  }

  var lines: [String] {
    let folder = files.configuration == FirstFiles.usualPath ? "" : " to /etc/baton"
    let written: String = "\(files.configuration) and \(files.key) are written, for \(nodes.joined(separator: ", "))."
    guard let settings else {
      return [
        written, "", "Complete the file until `baton check` accepts it, then follow the guide \"From keepalived\".",
      ]
    }
    // After a VRRP master has resigned, a backup waits for a part of this time that depends on its priority.
    let skewTimes: [Duration] = settings.groups.compactMap(\.vrrp).map {
      $0.skew(priority: 0, masterInterval: $0.interval)
    }
    return [
      written,
      "",
      "Next, copy both\(folder) on every host, and run `baton check /etc/baton/baton.yaml` there. Then:",
      "",
    ] + (skewTimes.max().map(stepsByVRRP) ?? steps(settings))
  }

  private func stepsByVRRP(outage: Duration) -> [String] {
    [
      "  on one host at a time, the master last",
      "      systemctl disable --now keepalived; systemctl enable --now batond",
      "",
      "Migrating the master causes an outage of up to \(outage.readable). The guide \"From keepalived\" explains how",
      "to avoid it, and how to switch from VRRP to the native protocol afterwards.",
    ]
  }

  private func steps(_ settings: ClusterSettings) -> [String] {
    let listening: Duration = max(settings.timing.detectionTime(), settings.startupDelay)
    let seconds = Int((listening / .seconds(1)).rounded(.up))
    return [
      "  1. on all hosts but the master   systemctl disable --now keepalived",
      "  2. on the master                 systemctl disable --now keepalived; systemctl enable --now batond",
      "  3. on all others                 systemctl enable --now batond",
      "",
      "Step 2 causes an outage of about \(seconds) s while the master listens for the other nodes; step 3 ends that wait.",
      "A slow check or `master` hook prolongs the outage. The guide \"From keepalived\" shows a way without one.",
    ]
  }
}
