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

  init(of group: GroupHistory, _ history: History, _ world: World) {
    (self.group, self.history, self.world) = (group, history, world)
    takeover =
      group.printed.outage.upperBound.scaled(by: 1 + Timing.drift) + group.printed.settings.hookTimeout
      + (world.plan.arbiterLoss == nil ? .zero : world.plan.longestPromise)
      + (world.plan.isRouted ? Routers.delay : .zero)
      + .milliseconds(50)
  }

  var findings: [Finding?] { unserved + deadService + [overlap] }

  private var unserved: [Finding?] {
    group.stretches(until: world.now) { $0.server == nil }.map { outage in
      delay(.unserved, in: outage, isHealthNeeded: world.plan.whenAllFail == .drop) { $0.candidates.contains($1) }
    }
  }

  private var deadService: [Finding?] {
    world.hosts.indices.flatMap { host in
      group.stretches(until: world.now) { $0.services[host] != .well }.map { failure in
        let verdict: Int64 = min(max(verdictAt(host, in: failure), failure.lowerBound), failure.upperBound)
        return delay(.deadService, in: verdict...failure.upperBound, isHealthNeeded: true) {
          $0.server == host && $0.candidates.contains($1) && $0.isHealthy($1)
        }
      }
    }
  }

  /// Finds by how much clients waited longer than the printed bound.
  ///
  /// Adds up the times in which each host could have helped. A further fault starts no clock again, and a host that
  /// returns several times is waited for once.
  private func delay(
    _ symptom: Finding.Symptom,
    in period: ClosedRange<Int64>,
    isHealthNeeded: Bool,
    couldHelp: (Moment, Int) -> Bool
  ) -> Finding? {
    guard period.length > takeover else { return nil }
    // The detection time is proportional to the timeout.
    let factor: Double = world.timing.detectionTime() / world.timing.lease
    let bound: Duration = takeover + world.checks.wire.patience(in: period, world).scaled(by: factor)
    let delays: [Finding] = world.hosts.indices.compactMap { host in
      let chances: [ClosedRange<Int64>] = group.stretches(until: world.now) { couldHelp($0, host) }
        .filter { $0.overlaps(period) }.map { $0.clamped(to: period) }
      let waits: [Duration] = chances.map { chance in
        let ready: Int64 = readyAt(host, asOf: chance.lowerBound, isHealthNeeded: isHealthNeeded)
        return .nanoseconds(max(ready - chance.lowerBound, 0))
      }
      // If a further fault cuts the wait short, the rest is kept for the next return.
      let waited: Duration = zip(waits, chances).map { min($0, $1.length) }.reduce(.zero, +)
      let granted: Duration = min(waited, waits.max() ?? .zero)
      let excess: Duration = chances.map(\.length).reduce(.zero, +) - granted - bound
      guard excess > .zero, let first = chances.first, let last = chances.last else { return nil }
      let isEndless: Bool = period.upperBound == world.now && group.isNeglected(until: world.now)
      let time: String = "from \(first.lowerBound.inSeconds) to \(last.upperBound.inSeconds)"
      let text: String =
        symptom == .unserved
        ? "nobody serves \(group.name) \(time), though a host could"
        : "a failed service has \(group.name) \(time), though a healthy host could"
      var finding = Finding(symptom, text, for: isEndless ? Extent.forever : excess)
      finding.end = isEndless ? .max : last.upperBound
      return finding
    }
    return delays.max { !$0.extent.covers($1.extent) }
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
  private func verdictAt(_ host: Int, in failure: ClosedRange<Int64>) -> Int64 {
    guard let probe = group.printed.probes.first else { return .max / 2 }
    let failed: Int64 = since(failure.lowerBound) { $0.services[host] != .well }
    let isCrash: Bool = since(failure.upperBound - 1) { $0.services[host] == .ill } == failed
    let wasCalm: Bool = since(failed - 1) { $0.isHealthy(host) && $0.up.contains(host) } < history.began
    let verdict: Duration =
      probe.holdsConnection && isCrash && wasCalm
      ? probe.specification.debounce : probe.hangVerdict + probe.specification.timeout
    return failed + verdict.nanoseconds
  }

  /// Since when something has held at a time; long ago if it has since the history began.
  private func since(_ time: Int64, _ holds: (Moment) -> Bool) -> Int64 {
    guard let last = group.moments.lastIndex(where: { $0.time <= time && !holds($0.moment) }) else { return .min / 2 }
    return group.moments.dropFirst(last + 1).first?.time ?? time
  }

  private var overlap: Finding? {
    let overlaps: [ClosedRange<Int64>] = group.stretches(until: world.now) { $0.answering.count > 1 }
    let hasQuorum: Bool = world.plan.hasQuorum(group.index)
    let cuts: [ClosedRange<Int64>] = history.incidents.filter { !hasQuorum && $0.kind.port != nil }.map {
      $0.began...($0.ended ?? world.now) + world.checks.answers.settling(world)
    }
    return overlaps.filter { overlap in !cuts.contains { $0.overlaps(overlap) } }.max { $0.length < $1.length }.map {
      let text: String = "two hosts answer at \($0.lowerBound.inSeconds)"
      return Finding(hasQuorum ? .twoDespiteQuorum : .twoWithoutPartition, text, for: $0.length)
    }
  }
}

extension ClosedRange<Int64> {
  var length: Duration { .nanoseconds(upperBound - lowerBound) }
}
