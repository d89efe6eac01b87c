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
      "  on one host after the other, the master last",
      "      systemctl disable --now keepalived; systemctl enable --now batond",
      "",
      "Clients go without an answer when the master changes over, for less than a second. The guide \"From keepalived\" says how",
      "to do without that, and how to leave VRRP in the end.",
    ]
  }

  private var steps: [String] {
    [
      "  1. on all hosts but the master   systemctl disable --now keepalived",
      "  2. on the master                 systemctl disable --now keepalived; systemctl enable --now batond",
      "  3. on all others                 systemctl enable --now batond",
      "",
      "Clients go without an answer in step 2 alone, for a second or two.",
    ]
  }
}
