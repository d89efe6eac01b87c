// What `baton import` says about the time of a failover, and whether `--fast` can shorten it.

import Base
import Health
import Settings

/// The choice between keepalived's timeout and Baton's own.
struct ImportSpeed {
  private let settings: ClusterSettings
  private let keepalived: [Duration]
  private let isFastWanted: Bool

  /// - Parameters:
  ///   - settings: The imported file with its timeout.
  ///   - keepalived: The average outage after a power failure under keepalived, for each instance.
  init(_ settings: ClusterSettings, keepalived: [Duration], isFastWanted: Bool) {
    (self.settings, self.keepalived, self.isFastWanted) = (settings, keepalived, isFastWanted)
  }

  /// One timeout covers all groups, and a group without ride-through would lose its connections in every short stall.
  private var exposed: [GroupSettings] {
    settings.groups.filter { !obstacle(in: $0).isEmpty }
  }

  var omitsTimeout: Bool { isFastWanted && exposed.isEmpty }

  /// The settings with the timeout of the file that is written.
  var written: ClusterSettings {
    var result: ClusterSettings = settings
    if omitsTimeout { result.timeout = nil }
    return result
  }

  /// The effect of `--fast` or VRRP, or the reason why `--fast` has changed nothing.
  var notes: [String] { (isFastWanted && !omitsTimeout ? obstacles : []) + hookLines + stallLines }

  private var speaksVRRP: Bool { settings.groups.contains { $0.vrrp != nil } }

  /// The cases in which a stall has other effects than under keepalived.
  private var stallLines: [String] {
    if speaksVRRP {
      return [
        "VRRP limits the timeout, so a master that stalls for \(settings.timing.lease.readable) releases its VIPs."
      ]
    }
    guard omitsTimeout else { return [] }
    let limit: String = GroupSettings.defaultRideThrough.readable
    return [
      "A master that stalls is replaced, and gets its VIPs and connections back if it returns within \(limit).",
      "For ten minutes after such a stall, a power failure of that host takes longer to detect.",
    ]
  }

  /// Explains `run-hooks: when-final`. Only the user knows whether the scripts can wait.
  private var hookLines: [String] {
    let names: [String] = settings.groups.filter { !$0.hooks.isEmpty }.map(\.name)
    guard omitsTimeout, !names.isEmpty else { return [] }
    let limit: String = GroupSettings.defaultRideThrough.readable
    return [
      "`--fast` has written `run-hooks: when-final` for \(abridged(names, to: 4)).",
      "A short stall runs no notify script. After a power failure they run \(limit) after the VIPs have moved.",
      "That suits scripts that notify or restart. If one promotes, mounts, or stops what must not run",
      "twice, import again without `--fast`.",
    ]
  }

  // MARK: Obstacles

  private var obstacles: [String] {
    let names: [[String]: [GroupSettings]] = Dictionary(grouping: exposed, by: obstacle)
    let entries: [String] = exposed.map(obstacle).uniqued().flatMap { lines -> [String] in
      let groups: String = names[lines, default: []].map(\.name).joined(separator: ", ")
      return ["  \(groups): \(lines[0])", "    → \(lines[1])"]
    }
    var lines: [String] = [
      "`--fast` needs ride-through in every group, because all share one timeout. It is off in these:"
    ]
    lines += entries
    lines.append("Once no group is in the way, remove `heartbeat.timeout` from the file.")
    if settings.groups.contains(where: { !$0.hooks.isEmpty }) {
      lines.append("Groups with hooks then need `run-hooks: when-final`, which suits hooks that notify or restart.")
    }
    return lines
  }

  /// Why a group cannot have ride-through, and the advice; empty if it can.
  private func obstacle(in group: GroupSettings) -> [String] {
    guard let cause = group.obstacleToRideThrough(isGated: settings.isGated) else { return [] }
    let remedy: String =
      group.vrrp == nil
      ? "without the timeout, a stall of \(Timing(interval: settings.interval).lease.readable) would move it"
      : "switch to the native protocol when all hosts run Baton"
    return [cause, remedy]
  }

  // MARK: Times

  /// The timeout plays no part when only the service dies.
  var probeLines: [String] {
    let times: [Duration] = settings.groups.flatMap(\.probes).compactMap { probe in
      if case .ignore = probe.consequence { return nil }
      switch probe.kind {
      case .watch(.process): return probe.debounce
      case .watch: return nil
      // A crash counts after the debounce if it breaks the probe's connection, and after `fall` if there is none.
      default: return max(probe.debounce, DetectionBound(probe).error - probe.debounce)
      }
    }
    guard let longest = times.max(), longest > .zero else { return [] }
    return ["The checks take up to \(longest.readable) to notice a crashed service, whatever the timeout is."]
  }

  /// The time of a failover, beside keepalived's.
  var outageLine: String {
    let own: String = Self.text(settings.groups.flatMap(outages))
    let fast: String = Self.text([outage(timeout: nil)])
    let before: String = "(keepalived: \(Self.text(keepalived)))"
    if omitsTimeout { return "With `--fast`, a power failure costs about \(fast) instead of \(own) \(before)." }
    let cost: String = "A power failure costs about \(own) \(before)"
    if speaksVRRP { return "\(cost); `--fast` gives \(fast) only without VRRP." }
    if isFastWanted { return "\(cost), not \(fast): `--fast` has kept the timeout." }
    return exposed.isEmpty
      ? "\(cost), or \(fast) if you import with `--fast`." : "\(cost); `--fast` lists the obstacles to \(fast)."
  }

  /// The average outages of a group. With VRRP they depend on the priority of the backup.
  private func outages(of group: GroupSettings) -> [Duration] {
    guard let router = group.vrrp else { return [outage(timeout: settings.timeout)] }
    return group.ranking(of: settings.nodes).prefix(2).suffix(group.preempt ? 1 : 2).map { backup in
      router.interval * 5 / 2 + router.skew(priority: backup.priority, masterInterval: router.interval)
    }
  }

  private func outage(timeout: Duration?) -> Duration {
    Timing(interval: settings.interval, timeout: timeout).detectionTime() - settings.interval / 2
  }

  /// "3.1 s" or "2.9 s to 3.1 s". Parts of a second are rounded up to tenths, which covers moving the VIPs.
  private static func text(_ times: [Duration]) -> String {
    [times.min(), times.max()].compactMap(\.self).map { time -> String in
      guard time >= .milliseconds(100), time <= .milliseconds(900) else { return time.readable }
      return "0.\(Int((time / .milliseconds(100)).rounded(.up))) s"
    }.uniqued().joined(separator: " to ")
  }
}
