// The candidates: this node, and the higher-ranked nodes that it lets go first.

import Base

struct Candidacy: Hashable, Codable, Sendable {
  /// This node's rank as a candidate. `rankedSince` is when that rank last changed.
  let rank: Rank
  let rankedSince: Instant
  /// Since when this node has been eligible without a break, and without an increase in the VIPs that it can serve.
  let since: Instant
}

/// The higher-ranked nodes that a backup lets go first while there is no master.
struct Contest: Hashable, Codable, Sendable {
  private(set) var contenders: [Contender] = []
  /// When the list of contenders, or the rank or state of one of them, last changed.
  private(set) var since = Instant(nanoseconds: 0)

  mutating func update(_ new: [Contender], at now: Instant) {
    if new != contenders { (contenders, since) = (new, now) }
  }

  /// Clears the contenders, so that the wait for them starts over at the next update.
  mutating func restart() { contenders = [] }
}
