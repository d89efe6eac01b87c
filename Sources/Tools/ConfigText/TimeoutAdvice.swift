// Where ride-through is off, a hiccup resets connections unless the timeout outlasts it. The default one grows only after
// a stall, which is too late for the first.

import Base
import Settings

/// What `baton check` and `baton diagnose` say of groups that a short stall moves for good.
package struct TimeoutAdvice {
  package let problem: String
  /// The timeout, and ride-through where that is the alternative.
  package let remedies: [String]

  /// Longer than the freeze of a virtual machine's snapshot, and about what keepalived waits.
  package static let usual: Duration = .seconds(3)
  private static let mostNamed: Int = 4

  /// Nil where the node has a fixed timeout, or one would add little.
  package init?(_ settings: ClusterSettings) {
    let covered = Set(settings.patientGroups.map(\.name))
    let exposed: [String] = settings.groups.filter { $0.rideThrough == .zero && !covered.contains($0.name) }.map(\.name)
    let timeout: Duration = Self.timeout(for: settings)
    guard settings.timeout == nil, settings.nodes.count > 1, !exposed.isEmpty, settings.timing.lease * 2 <= timeout
    else { return nil }
    problem =
      "ride-through is off for \(abridged(exposed, to: Self.mostNamed)): "
      + "on a calm host, a stall of \(settings.timing.lease.readable) causes a failover"
    let remedy: String =
      "with `heartbeat: { timeout: \(DurationText.format(timeout)) }` a shorter hiccup moves nothing, "
      + "and a host's death takes that long to detect"
    remedies = [remedy] + [Self.alternative(for: settings)].compactMap(\.self)
  }

  /// The advice for groups with hooks that could ride through a hiccup instead; nil if there is no such group.
  package static func alternative(for settings: ClusterSettings) -> String? {
    let groups: [GroupSettings] = settings.groups.filter {
      $0.rideThrough == .zero && !$0.hooks.isEmpty && $0.obstacleToRideThrough(isGated: settings.isGated) == nil
    }
    guard !groups.isEmpty else { return nil }
    let sentences: [String] = groups.map(remedy(for:)).uniqued().map { (text: String) -> String in
      let names: [String] = groups.filter { remedy(for: $0) == text }.map(\.name)
      return "if the hooks of \(abridged(names, to: mostNamed)) \(text) keeps connections without a longer timeout"
    }
    return sentences.joined(separator: "; ")
  }

  /// The condition on a group's hooks, and the keys that then give it ride-through.
  private static func remedy(for group: GroupSettings) -> String {
    let rideThrough: String = "`ride-through: \(DurationText.format(GroupSettings.defaultRideThrough))`"
    if group.hooks.keys.contains(where: \.isAwaited) { return "are harmless to repeat, \(rideThrough)" }
    let isKeyEnough: Bool = group.isRideThroughDefault && group.delivery.provider == nil
    return "only notify or restart, `run-hooks: when-final`" + (isKeyEnough ? "" : " with \(rideThrough)")
  }

  package static func timeout(for settings: ClusterSettings) -> Duration {
    settings.groups.compactMap(\.vrrp).map { Timing.longestTimeout(besideVRRP: $0.interval) }.reduce(usual, min)
  }
}
