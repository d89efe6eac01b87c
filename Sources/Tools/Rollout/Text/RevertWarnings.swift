// Warns before the file of an outdated node undoes a change on the others.

extension ClusterState {
  func revertWarnings(for target: ClusterFile) -> [String] {
    running.compactMap { (host: HostState) -> String? in
      // The node itself may not have learnt that it is outdated, so all reports are searched.
      let replacers: [String] = running.compactMap { $0.daemon?.replacedFiles[host.node] }
      // An edit of the outdated file undoes the change as well.
      let own: [String?] = [host.daemon?.fingerprint, host.disk?.content?.fingerprint]
      guard own.contains(target.fingerprint), let newer = replacers.first,
        let inForce = hosts[newer]?.daemon?.fingerprint, inForce != target.fingerprint
      else { return nil }
      return "The configuration of \(host.node) is outdated, and this file reverts the newer one on \(newer). "
        + "To keep that one, run `baton apply` on \(newer) instead."
    }
  }
}
