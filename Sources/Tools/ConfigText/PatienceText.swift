// The lines in which `baton check` explains a long default timeout.

import Base
import Settings

struct PatienceText {
  let settings: ClusterSettings

  private static let mostNamed: Int = 4

  var lines: [String] {
    let patient: [String] = settings.patientNodes.map { settings.nodes[$0].name }
    guard !patient.isEmpty else { return [] }
    let who: String = abridged(patient, to: Self.mostNamed)
    let isHere: Bool = patient.contains(settings.node.name)
    // VRRP may leave no room for a longer timeout.
    guard !isHere || settings.timeout != nil else { return [] }
    let length: String = (isHere ? settings.timeout : nil)?.readable ?? "up to \(Timing.patientTimeout.readable)"
    let causes: [String] = LastingEffect.allCases.compactMap { effect in
      let groups: [GroupSettings] = settings.groups.filter { $0.lastingEffects.contains(effect) }
      return groups.isEmpty ? nil : "  \(effect.text(of: Self.names(groups)))"
    }
    let rest: [String] = causes + [slowed, remedy].compactMap(\.self)
    return ["Timeout     \(length) for \(who), because a needless failover could not be undone:"]
      + rest.map { "            " + $0 }
  }

  /// VRRP's own timers decide how long its groups take.
  private var slowed: String? {
    let groups: [GroupSettings] = settings.patientGroups.filter { $0.vrrp == nil }
    return groups.isEmpty ? nil : "this slows \(Self.names(groups)) when a host dies or hangs, but in no other move"
  }

  private var remedy: String? {
    let possible: [GroupSettings] = settings.groups.filter {
      !$0.lastingEffects.isEmpty && $0.obstacleToRideThrough(isGated: settings.isGated) == nil
    }
    let waiting: [GroupSettings] = possible.filter {
      $0.lastingEffects == [.stateHooks] && $0.hooks[.beforeRelease] == nil
    }
    // A node has one timeout, so any other group with such an effect would keep it long.
    if waiting.count == settings.groups.count(where: { !$0.lastingEffects.isEmpty }) {
      return "for speed, set `run-hooks: when-final` if the hooks of \(Self.names(waiting)) only notify or restart"
    }
    return slowed == nil ? nil : "for speed, set `heartbeat.timeout`, and accept that a longer stall causes a failover"
  }

  private static func names(_ groups: [GroupSettings]) -> String { abridged(groups.map(\.name), to: mostNamed) }
}

extension LastingEffect {
  fileprivate func text(of groups: String) -> String {
    switch self {
    case .stateHooks: "the hooks of \(groups) run at once"
    case .beforePromote: "`before-promote` of \(groups) runs before each takeover"
    case .provider: "the provider of \(groups) moves addresses"
    case .database: "clients of \(groups) would write to a second database, since no probe has a `role`"
    }
  }
}
