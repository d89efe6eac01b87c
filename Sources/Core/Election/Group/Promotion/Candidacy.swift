// The candidates: this node, and the higher-ranked nodes that it lets go first.

import Base

struct Candidacy: Hashable, Codable, Sendable {
  /// Its rank, and since when it has had that.
  let rank: Rank
  let rankedSince: Instant
  /// Since when nothing has forbidden it to hold the group, or as much of it as now.
  let since: Instant
}

/// The better nodes that a backup waits for while there is no master.
struct Contest: Hashable, Codable, Sendable {
  private(set) var contenders: [Contender] = []
  /// Since when they have been as they are.
  private(set) var since = Instant(nanoseconds: 0)

  mutating func update(_ new: [Contender], at now: Instant) {
    if new != contenders { (contenders, since) = (new, now) }
  }

  /// Has one of them waited for from its beginning.
  mutating func restart() { contenders = [] }
}
