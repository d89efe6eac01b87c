// Served: if a host could serve the VIP, it is served within the bound that `baton check` prints. I1 and I2: never by
// two hosts with a quorum, and otherwise only in a partition.

import Base
import ConfigFile
import Health
import Settings

/// Judges who answered for a group.
struct Availability {
  private let group: GroupHistory
  private let history: History
  private let world: World
  /// The printed outage, and what a move takes beside it: hooks, the arbiter's promise, and the routers.
  private let takeover: Duration

  /// As the manual says, a failure that begins so soon after a hook is waited out for so long at most.
  private static let afterHook: Duration = .seconds(3)
  static let grace: Duration = .seconds(15)

  init(of group: GroupHistory, _ history: History, _ world: World) {
    (self.group, self.history, self.world) = (group, history, world)
    takeover =
      group.printed.outage.upperBound.scaled(by: 1 + Timing.drift) + group.printed.settings.hookTimeout
      + (world.plan.arbiterLoss == nil ? .zero : Arbiter.longestPromise) + (world.plan.isRouted ? Routers.delay : .zero)
      + .milliseconds(50)
  }

  var findings: [Finding?] { [unserved, deadService, overlap] }

  private var unserved: Finding? {
    let gaps: [ClosedRange<Int64>] = group.stretches(until: world.now) { $0.server == nil && !$0.candidates.isEmpty }
    return firstOverdue(gaps) { moment, time in
      moment.candidates.map { readyAt($0, asOf: time, isHealthNeeded: world.plan.whenAllFail == .drop) }.min()
    }
    .map { Finding(.unserved, "nobody serves \(group.name) \($0), though a host could") }
  }

  private var deadService: Finding? {
    let gaps: [ClosedRange<Int64>] = group.stretches(until: world.now) { moment in
      moment.server.map { moment.services[$0] != .well } == true && moment.candidates.contains(where: moment.isHealthy)
    }
    return firstOverdue(gaps) { moment, time in
      let successors: [Int] = moment.candidates.filter(moment.isHealthy)
      guard let server = moment.server else { return nil }
      return successors.map { max(readyAt($0, asOf: time, isHealthNeeded: true), verdictAt(server, asOf: time)) }.min()
    }
    .map { Finding(.deadService, "a failed service has \(group.name) \($0), though a healthy host could") }
  }

  /// Describes the first gap that lasts too long. Each fault, and each end of one, starts the clock again.
  ///
  /// - Parameter earliest: When a move could begin at the earliest, as things stand at a moment.
  private func firstOverdue(_ gaps: [ClosedRange<Int64>], earliest: (Moment, Int64) -> Int64?) -> String? {
    let edges: [Int64] = history.incidents.flatMap { [$0.began, $0.ended ?? $0.began] }
    for gap in gaps where gap.upperBound - gap.lowerBound > takeover.nanoseconds {
      for (position, (time, moment)) in group.moments.enumerated() where gap.contains(time) && time < gap.upperBound {
        let end: Int64 = group.moments.dropFirst(position + 1).first?.time ?? gap.upperBound
        guard end > time, let ready = earliest(moment, time) else { continue }
        let start: Int64 = max(gap.lowerBound, edges.filter { $0 < end }.max() ?? .min, ready)
        // The detection time is proportional to the timeout.
        let factor: Double = world.timing.detectionTime() / world.timing.lease
        if end > start + (takeover + world.checks.wire.patience(in: gap, world).scaled(by: factor)).nanoseconds {
          return "from \(gap.lowerBound.inSeconds) to \(gap.upperBound.inSeconds)"
        }
      }
    }
    return nil
  }

  /// A host that has just returned listens, sits out its hold-down and waits for its first verdict.
  private func readyAt(_ host: Int, asOf time: Int64, isHealthNeeded: Bool) -> Int64 {
    let probe: ProbeSpecification? = group.printed.probes.first?.specification
    let startup: Duration = world.timing.detectionTime() * 3 + (probe?.timeout ?? .zero)
    let ready: Int64 = since(time) { $0.candidates.contains(host) } + startup.nanoseconds
    guard isHealthNeeded, let probe else { return ready }
    let rise: Duration = probe.interval.scaled(by: 1 + ProbeSchedule.jitter) * probe.rise
    return max(ready, since(time) { $0.isHealthy(host) } + rise.nanoseconds)
  }

  /// A probe that holds a connection notices a crash at once. Other failures are counted, and then probed afresh.
  private func verdictAt(_ host: Int, asOf time: Int64) -> Int64 {
    guard let probe = group.printed.probes.first else { return .max / 2 }
    let failed: Int64 = since(time) { $0.services[host] != .well }
    let isCrash: Bool = since(time) { $0.services[host] == .ill } == failed
    let wasCalm: Bool = since(failed - 1) { $0.isHealthy(host) && $0.up.contains(host) } < history.began
    let verdict: Duration =
      probe.holdsConnection && isCrash && wasCalm
      ? probe.specification.debounce : probe.hangVerdict + probe.specification.timeout
    let followsHook: Bool = world.judge.hooks.contains {
      $0.host == host && ($0.time.lowerBound...$0.time.upperBound + Self.afterHook.nanoseconds).contains(failed)
    }
    // An attempt that spans an absence does not count.
    let returned: Int64 = since(time) { $0.up.contains(host) } + probe.specification.timeout.nanoseconds
    return max(failed, returned) + verdict.nanoseconds + (followsHook ? Self.grace.nanoseconds : 0)
  }

  /// Since when something has held at a time; long ago if it has since the history began.
  private func since(_ time: Int64, _ holds: (Moment) -> Bool) -> Int64 {
    guard let last = group.moments.lastIndex(where: { $0.time <= time && !holds($0.moment) }) else { return .min / 2 }
    return group.moments.dropFirst(last + 1).first?.time ?? time
  }

  private var overlap: Finding? {
    let overlaps: [ClosedRange<Int64>] = group.stretches(until: world.now) { $0.answering.count > 1 }
    if world.plan.hasQuorum(group.index) {
      return overlaps.first.map { Finding(.twoDespiteQuorum, "two hosts answer at \($0.lowerBound.inSeconds)") }
    }
    let cuts: [ClosedRange<Int64>] = history.incidents.filter { $0.kind == .cut }.map {
      $0.began...($0.ended ?? world.now) + world.checks.answers.settling(world)
    }
    return overlaps.first { overlap in !cuts.contains { $0.overlaps(overlap) } }
      .map { Finding(.twoWithoutPartition, "two hosts answer at \($0.lowerBound.inSeconds)") }
  }
}
