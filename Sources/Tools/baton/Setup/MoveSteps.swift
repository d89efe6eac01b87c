// What `baton import` says in the end: the commands that lead from keepalived to Baton with a single short outage.

/// The way from the files to a cluster that serves.
struct MoveSteps {
  private let nodes: [String]
  private let files: FirstFiles
  private let keepsVRRP: Bool

  /// - Parameters:
  ///   - nodes: The hosts' names.
  ///   - keepsVRRP: Whether hosts can be exchanged one by one.
  init(nodes: [String], _ files: FirstFiles, keepsVRRP: Bool) {
    (self.nodes, self.files, self.keepsVRRP) = (nodes, files, keepsVRRP)
  }

  var lines: [String] {
    let folder = files.configuration == FirstFiles.usualPath ? "" : " to /etc/baton"
    return [
      "\(files.configuration) and \(files.key) are written, for \(nodes.joined(separator: ", ")).",
      "",
      "Next, copy both\(folder) on every host, and run `baton check /etc/baton/baton.yaml` there. Then:",
      "",
    ] + (keepsVRRP ? stepsByVRRP : steps)
  }

  private var stepsByVRRP: [String] {
    [
      "  on one host at a time, the master last",
      "      systemctl disable --now keepalived; systemctl enable --now batond",
      "",
      "Migrating the master causes an outage of less than a second. The guide \"From keepalived\" explains how",
      "to avoid it, and how to switch from VRRP to the native protocol afterwards.",
    ]
  }

  private var steps: [String] {
    [
      "  1. on all hosts but the master   systemctl disable --now keepalived",
      "  2. on the master                 systemctl disable --now keepalived; systemctl enable --now batond",
      "  3. on all others                 systemctl enable --now batond",
      "",
      "Only step 2 causes an outage, of one or two seconds.",
    ]
  }
}
