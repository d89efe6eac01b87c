// A service at its limit lets a probe in now and then, so single results do not say when it is full.

import Base
import Health

/// The probes that have found their service full, and serving its clients.
struct FullServices: Hashable, Codable, Sendable {
  private struct Spell: Hashable, Codable {
    let seenAt: Instant
    /// The attempts that have failed since then, without evidence that clients are served.
    var failures = 0
  }

  private var spells: [String: Spell] = [:]

  /// A success ends a spell only if the service has turned no attempt away for this long.
  private static let calm: Duration = .seconds(10)

  var isEmpty: Bool { spells.isEmpty }

  func contains(_ name: String) -> Bool { spells[name] != nil }

  /// Records a result, and logs the beginning and the end of a spell.
  mutating func note(
    _ result: ProbeResult,
    of probe: ProbeSpecification,
    in group: String,
    at now: Instant,
    _ outbox: inout Outbox
  ) {
    let former: Spell? = spells[probe.name]
    if result.isFull {
      spells[probe.name] = Spell(seenAt: now)
    } else if let former, result.outcome.isSuccess {
      spells[probe.name] = now - former.seenAt < Self.calm ? Spell(seenAt: former.seenAt) : nil
    } else if let former {
      let isOver: Bool = result.outcome.isRefusal || former.failures + 1 >= probe.fall
      spells[probe.name] = isOver ? nil : Spell(seenAt: former.seenAt, failures: former.failures + 1)
    }
    guard contains(probe.name) != (former != nil) else { return }
    outbox.journal(.group(group, .serviceFull(probe: probe.name, isFull: former == nil)))
  }

  mutating func keep(_ probes: [ProbeSpecification]) {
    spells = spells.filter { name, _ in probes.contains { $0.name == name } }
  }
}

extension ProbeOutcome {
  /// Whether nothing listens, as after a crash.
  var isRefusal: Bool { ProbeVerdict(self) == .refused }
}
