// keepalived counts from its last advertisement, which is up to an interval old when the master falls silent. Baton
// counts from a much younger heartbeat, so the same timeout would make every power failure longer.

import Base

import struct Settings.Timing

/// The timers by which a keepalived backup replaces a silent master.
struct Takeover {
  /// The master's advertisement interval.
  let interval: Duration
  /// The Master_Down_Interval of the quickest backup.
  let masterDown: Duration

  /// The longest stall of the master that never causes a takeover.
  var toleratedStall: Duration { masterDown - interval }
  /// The average outage after a power failure.
  var outage: Duration { masterDown - interval / 2 }
}

extension Takeover {
  /// One takeover for each host that can be a virtual router's master while all hosts are healthy.
  ///
  /// - Parameter raised: The weights that passing checks add on each host, which shorten its skew time.
  static func all(of router: VirtualRouter, in group: ClusterFile.Group, hosts: [ImportedHost], raised: [Int: Int])
    -> [Self]
  {
    var peers: [(advertising: Advertising, priority: Int)] = router.members.sorted { $0.key < $1.key }.map {
      let advertising = Advertising(instance: $1, defaults: hosts[$0].file?.packets ?? PacketWords())
      return (advertising, $1.isOwner ? 255 : min($1.priority + raised[$0, default: 0], 254))
    }
    guard let known = peers.first?.advertising else { return [] }
    peers += group.priorities.filter(\.isGuessed).map { (known, $0.value) }
    let highest: Int? = peers.map(\.priority).max()
    return peers.indices.filter { !group.preempts || peers[$0].priority == highest }.compactMap { master in
      let interval: Duration = peers[master].advertising.interval
      let backups: [Int] = peers.indices.filter { $0 != master || peers.count == 1 }
      return backups.map { peers[$0].advertising.masterDown(priority: peers[$0].priority, interval: interval) }.min()
        .map { Takeover(interval: interval, masterDown: $0) }
    }
  }
}

/// The `heartbeat` settings that replace keepalived's timers in all groups.
struct HeartbeatChoice {
  /// Nil for Baton's default.
  let interval: Duration?
  let timeout: Duration

  private static let usualInterval: Duration = .milliseconds(100)

  /// Chooses the shortest timeout that tolerates every stall that keepalived always tolerates. Where instances differ
  /// too much for that, a power failure must still cost no more than keepalived's does on average.
  init?(replacing takeovers: [Takeover]) {
    guard let shortest = takeovers.map(\.interval).min(), let stall = takeovers.map(\.toleratedStall).max(),
      let outage = takeovers.map(\.outage).min()
    else { return nil }
    let pace: Duration = min(shortest, Self.usualInterval)
    interval = pace == Self.usualInterval ? nil : pace
    let patient: Duration = Timing.timeout(outlasting: stall, pace: pace)
    // A standby waits a margin beyond the timeout, and the last heartbeat is on average almost half an interval old.
    let age: Duration = pace * (Timing.earliest / 2)
    let quick = Self.rounded(outage + age - Timing.takeoverMargin, .down, toMilliseconds: 1)
    let least = Self.rounded(Timing(interval: pace).lease, .up, toMilliseconds: 1)
    timeout = max(min(patient, quick, .seconds(100)), least)
  }

  /// Chooses the longest timeout that VRRP allows.
  init?(besideVRRP takeovers: [Takeover]) {
    guard let shortest = takeovers.map(\.interval).min() else { return nil }
    interval = nil
    timeout = min(Timing.longestTimeout(besideVRRP: shortest), .seconds(100))
    // Baton waits for the default lease in any case.
    if timeout <= Timing(interval: Self.usualInterval).lease { return nil }
  }

  private static func rounded(_ time: Duration, _ rule: FloatingPointRoundingRule, toMilliseconds step: Int) -> Duration
  {
    .milliseconds(Int((time / .milliseconds(step)).rounded(rule)) * step)
  }
}
