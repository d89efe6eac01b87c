// Hosts stall far more often than they die. Baton can undo a takeover, but not a hook, a provider's call or a write to a
// second database. So by default a node with such a group is given as long as keepalived would give it.

import Health

/// Something that a move of a group causes, and that moving it back does not undo.
package enum LastingEffect: CaseIterable, Sendable {
  case stateHooks, beforePromote, provider
  /// Clients write to the database of the new master, since no probe asks for its role.
  case database
}

extension GroupSettings {
  /// The reasons for a long default timeout. A file that sets `ride-through` has decided what a hiccup may do.
  package var lastingEffects: [LastingEffect] { isRideThroughDefault ? LastingEffect.allCases.filter(causes) : [] }

  private func causes(_ effect: LastingEffect) -> Bool {
    switch effect {
    case .stateHooks: runHooks == .atOnce && hooks.keys.contains(where: \.isOfState)
    case .beforePromote: hooks[.beforePromote] != nil
    case .provider: delivery.provider != nil
    case .database: probes.contains(where: \.kind.isOfDatabase) && !probes.contains(where: \.kind.asksRole)
    }
  }
}

extension ClusterSettings {
  /// The nodes that get the long default timeout for a group of their own.
  package var patientNodes: [Int] {
    let lasting: [GroupSettings] = isPatient ? groups.filter { !$0.lastingEffects.isEmpty } : []
    return nodes.indices.filter { node in lasting.contains { $0.priorities[node] != nil } }
  }

  /// The groups that wait for that timeout if their master dies. A node has one timeout for all its groups.
  package var patientGroups: [GroupSettings] {
    let patient: [Int] = patientNodes
    return groups.filter { group in patient.contains { group.priorities[$0] != nil } }
  }

  /// This node's timeout if the file sets none; nil for the short one that adapts.
  ///
  /// - Parameter limit: The longest timeout that the arbiter's lease allows.
  package func defaultTimeout(atMost limit: Duration?) -> Duration? {
    // A witness gets it too, since after a start it must wait out the votes that it may have forgotten.
    guard isPatient, ownGroups.isEmpty || patientNodes.contains(here) else { return nil }
    let limits: [Duration] = ownGroups.compactMap(\.vrrp).map { Timing.longestTimeout(besideVRRP: $0.interval) }
    let timeout: Duration = limits.reduce(min(Timing.patientTimeout, limit ?? Timing.patientTimeout), min)
    return timeout > Timing(interval: interval).lease ? timeout : nil
  }
}

extension Timing {
  /// The timeout that replaces keepalived's usual timers. With `advert_int 1`, a backup of priority 100 always outlasts
  /// a stall of two intervals and its skew time.
  package static let patientTimeout: Duration = timeout(
    outlasting: Duration.seconds(2) + Duration.seconds(256 - 100) / 256,
    pace: ClusterSettings.defaultInterval
  )

  /// The shortest timeout that tolerates a stall, in steps of 10 ms. A lease counts from the last heartbeat, and ends
  /// early by the clock drift.
  package static func timeout(outlasting stall: Duration, pace: Duration) -> Duration {
    let steps: Double = (stall + pace) / (1 - drift) / Duration.milliseconds(10)
    return .milliseconds(Int(steps.rounded(.up)) * 10)
  }

  /// The lease must end before a VRRP backup takes over, which may be two advertisement intervals after a host's death.
  package static func longestTimeout(besideVRRP interval: Duration) -> Duration { interval * 2 - .milliseconds(10) }
}
