// A failure that outlasts a hook's grace changes the group's state, which runs the next hook, which restarts the service
// again. Each round of that cycle doubles the grace, so it ends however the hooks and nodes are arranged.
// A service that fails because it has the VIP outlasts any grace, so the doubling ends once the grace has covered the
// longest outage that the node has seen without an extension. The grace does not jump to that outage, since one long
// repair would then excuse the next failure for as long.
// Docs/Design/Election.md#a-hook-that-restarts-the-service

import Base
import Health
import Settings

/// The longer grace period of a node on which the usual one has proved too short.
struct GraceExtension: Hashable, Codable, Sendable {
  /// The extension that one failure has got. Its length is zero if the node had none then.
  struct Grant: Hashable, Codable, Sendable {
    fileprivate let since: Instant
    fileprivate let length: Duration

    var end: Instant? { length > .zero ? since + length : nil }
  }

  /// The longest failure that has outlasted the usual grace, and the start of those that have not ended, by probe.
  private var outage: Duration = .zero
  private var openOutages: [String: Instant] = [:]
  /// The longest extension that a failure has outlasted.
  private var tried: Duration = .zero
  private var lastOverrun: Instant?
  private var memory: Duration = .zero

  private static let shortest: Duration = HookGrace.longest * 2
  private static let longest: Duration = .seconds(600)

  /// The memory must outlast all that can delay a failback, or each failback would begin the cycle anew.
  mutating func reconfigure(_ settings: GroupSettings) {
    let holdDown: Duration = settings.probes.compactMap { $0.holdDown?.longest }.max() ?? .zero
    memory = Duration.seconds(3600) + settings.preemptDelay + holdDown
  }

  func time(at now: Instant) -> Duration {
    guard remembers(at: now), tried < min(outage, Self.longest) else { return .zero }
    return min(max(tried * 2, Self.shortest), Self.longest)
  }

  private func remembers(at now: Instant) -> Bool { lastOverrun.map { now < $0 + memory } ?? false }

  func grant(since: Instant) -> Grant { Grant(since: since, length: time(at: since)) }

  /// Records that a probe's failure has outlasted its grace.
  mutating func noteOverrun(of grant: Grant, by name: String, at now: Instant) {
    if !remembers(at: now) { (outage, tried) = (.zero, .zero) }
    lastOverrun = now
    tried = max(tried, grant.length)
    if grant.length == .zero { openOutages[name] = grant.since }
  }

  /// Measures the outages that have ended.
  mutating func review(_ health: GroupHealth, at now: Instant) {
    for (name, since) in openOutages {
      let probe: GroupHealth.Probe? = health.index(of: name).map { health.probes[$0] }
      guard probe?.state != .failing, probe?.judgement.state != .failing else { continue }
      outage = max(outage, now - since)
      openOutages[name] = nil
    }
  }
}
