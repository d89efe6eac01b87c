// What the main thread knows of the node, which lives on the heartbeat loop.

import Election
import Guardian
import Health
import NIOCore
import Probes
import Settings
import Supervision

/// A node that has begun.
struct RunningNode: Sendable {
  let node: NIOLoopBound<LocalNode>
  /// The random number that tells this agent from all others.
  let bootID: UInt64
  /// Whether the lease gate is in force.
  let isGated: Bool
  /// Whether the heartbeat loop got real-time scheduling.
  let isRealtime: Bool

  /// What the guardian is to do should this process die or hang.
  func duties(_ settings: ClusterSettings) -> CleanupPlan {
    var duties = CleanupPlan(
      addresses: settings.groups.flatMap(\.virtualAddresses),
      gate: isGated ? settings.gateName : nil,
      patience: Watch.patience(for: Timing(interval: settings.interval)),
      isRealtime: isRealtime
    )
    // The kernel goes on telling others of connections: they need that now.
    duties.routing = settings.groups.flatMap(\.resources)
    return duties
  }
}

extension ClusterSettings {
  /// The probes that this node runs.
  var probeSpecifications: [ProbeKey: ProbeSpecification] {
    Dictionary(
      questions.map { question in
        let name = question.specification.name
        let key = ProbeKey(group: question.group, probe: name, node: question.node, server: question.server)
        return (key, question.specification)
      },
      uniquingKeysWith: { first, _ in first }
    )
  }
}
