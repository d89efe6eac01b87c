// The conditions for a backup's promotion: enough time as a candidate, its permits, and its turn among many groups.

import Base
import Settings

/// How far this node is from taking a group.
struct Promotion: Hashable, Codable, Sendable {
  /// Nil while this node is ineligible.
  private(set) var candidacy: Candidacy?
  var permits = Permits()
  /// When the group may move, while many others do.
  private var slot: Instant?

  var isPaced: Bool { slot != nil }

  /// Stands for election with a rank; nil withdraws.
  mutating func stand(with rank: Rank?, at now: Instant) {
    candidacy = rank.map { rank in
      let former: Instant? = candidacy.flatMap { $0.rank.lacking <= rank.lacking ? $0.since : nil }
      return Candidacy(rank: rank, rankedSince: now, since: former ?? now)
    }
  }

  /// Reserves a time for a move unless there is one. Whether it lies ahead.
  mutating func waitForSlot(of move: Pacer.Move, _ safety: Safety, at now: Instant, _ pacer: inout Pacer) -> Bool {
    if slot == nil { slot = pacer.reserve(move, safety, at: now) }
    return slot.map { now < $0 } ?? false
  }

  /// Gives up a slot whose time has come, used or not.
  mutating func settleSlot(_ context: Context, _ alarms: inout Alarms) {
    if let slot, !alarms.wait(for: .slot, until: slot, context) { self.slot = nil }
  }
}
