// Decides whether a host may take a step back on its own, without knowing what has become of the run.

import Settings

/// A step that its host undoes unless the run confirms it.
package struct Undo: Sendable {
  let place: DaemonLocation
  /// The order that reverses the step.
  let order: ServiceOrder
  /// The step's file. The host undoes nothing if the file on disk has changed since.
  let written: [UInt8]
  /// The file that was in force, and the one that was on disk, which may be the operator's only copy of an edit.
  let former: (inForce: [UInt8], disk: [UInt8])?
  /// Whether the host first makes sure that every group stays up without it.
  let needsStandby: Bool
  /// The groups that the node had by a manual handover, and takes back with the former file.
  let handedOver: [String]

  /// Returns nil for a step on a witness or with a key, which cannot change the host's network. It also returns nil if
  /// undoing the step on this host alone could cut the node off from its peers.
  init?(_ step: Step, in cluster: ClusterState) {
    guard !step.host.place.isWitness, let file = step.file, !file.isIntermediate else { return nil }
    (place, written) = (step.host.place, file.bytes(for: step.host))
    handedOver = step.host.daemon?.handedOver ?? []
    switch step.action {
    case .stop, .write: return nil
    case .start: (order, former, needsStandby) = (.stop, nil, !cluster.running.isEmpty)
    case .reload, .restart:
      guard let old = cluster.inForce[step.node], !old.isIntermediate, !old.hasSameSettings(as: file), step.key == nil,
        old.keyFile == file.keyFile, old.settings.hasQuorum == file.settings.hasQuorum,
        !SafetyRules(cluster: cluster, target: file).changesMembers
      else { return nil }
      let bytes: [UInt8] = old.bytes(for: step.host)
      former = (bytes, step.host.disk?.file.bytes ?? bytes)
      (order, needsStandby) = step.action == .reload ? (.reload, false) : (.restart, true)
    }
  }
}
