// The conditions for a backup's promotion: enough time as a candidate, its permits, and its turn among many groups.

import Base
import Settings

/// This node's progress towards becoming master of a group.
struct Promotion: Hashable, Codable, Sendable {
  /// Nil while this node is ineligible.
  private(set) var candidacy: Candidacy?
  var permits = Permits()
  /// The time reserved for this group's move, when many groups move at once and are rate-limited.
  private var slot: Instant?

  var isPaced: Bool { slot != nil }

  /// Makes this node a candidate with the given rank, or ends its candidacy if the rank is nil.
  mutating func stand(with rank: Rank?, at now: Instant) {
    candidacy = rank.map { rank in
      let former: Instant? = candidacy.flatMap { $0.rank.lacking <= rank.lacking ? $0.since : nil }
      return Candidacy(rank: rank, rankedSince: now, since: former ?? now)
    }
  }

  /// Reserves a rate-limited time slot for the move unless it has one, and returns `.over` once that time has come.
  /// `reviewSlot` sets the timer.
  mutating func waitForSlot(_ pass: inout Pass, reserve: (inout Pacer, Instant) -> Instant) -> Wait {
    let now: Instant = pass.now
    if slot == nil { slot = reserve(&pass.outbox.pacer, now) }
    return slot.map { pass.now < $0 } == true ? .pending : .over
  }

  /// Gives up a slot whose time has come, used or not.
  mutating func reviewSlot(_ pass: inout Pass) {
    if let slot, pass.wait(for: .slot, until: slot) == .over { self.slot = nil }
  }
}
