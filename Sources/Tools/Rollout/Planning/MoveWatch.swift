// A hook or probe that fails only on the master passes every check of a step, and then moves its group back and forth. Such
// a group shows in its term, or its daemons report a failure that follows the VIP and delay the further moves.

import Health
import Settings

/// Counts the moves of groups, and decides how long to wait for more. Pure.
struct MoveWatch {
  private struct Count {
    /// How long the group's probes may take to cause a move.
    let need: Duration
    var term: UInt64?
    var moves: UInt64 = 0
    var lastMove: Duration = .zero
    var hasFollowingFailure = false

    var isFlapping: Bool { moves >= MoveWatch.limit || hasFollowingFailure }
    var reaction: Duration { min(need + MoveWatch.margin, MoveWatch.longestReaction) }
  }

  private var counts: [String: Count] = [:]

  /// A step may move a group once, and a single fault moves it away and back.
  static let limit: UInt64 = 3
  private static let margin: Duration = .seconds(1)
  private static let longestReaction: Duration = .seconds(10)
  /// A daemon excuses a failing probe for this long after a hook, which may have restarted the service.
  private static let hookGrace: Duration = .seconds(3)

  /// - Parameters:
  ///   - former: The settings before a step. The probes of a group that the step has not changed are not waited for.
  ///   - excused: The groups that are not watched.
  init(_ settings: ClusterSettings, after former: ClusterSettings? = nil, except excused: Set<String> = []) {
    let unchanged = Set<GroupSettings>(former?.groups ?? [])
    for group in settings.groups where !group.delivery.isAnycast && !excused.contains(group.name) {
      let times: [Duration] = group.probes.map { $0.interval * max($0.fall, $0.rise) + $0.debounce }
      let slowest: Duration = times.max().map { $0 + (group.hooks.isEmpty ? .zero : Self.hookGrace) } ?? .zero
      counts[group.name] = Count(need: unchanged.contains(group) ? .zero : slowest)
    }
  }

  /// - Parameter time: Counts from the end of the step.
  mutating func note(_ daemons: [String: DaemonState], at time: Duration) {
    for (name, var count) in counts {
      guard let term = daemons.values.compactMap({ $0.groups[name]?.term }).max() else { continue }
      if let last = count.term, term > last { (count.moves, count.lastMove) = (count.moves + term - last, time) }
      count.term = max(term, count.term ?? 0)
      if daemons.values.contains(where: { $0.groups[name]?.hasFollowingFailure == true }) {
        count.hasFollowingFailure = true
      }
      counts[name] = count
    }
  }

  /// The groups whose probes take longer than this to react, with the time that they take.
  func slower(than time: Duration) -> [String: Duration] { counts.mapValues(\.need).filter { $0.value > time } }

  /// The groups that keep moving.
  var flapping: Set<String> { Set(counts.filter { $0.value.isFlapping }.keys) }

  /// Whether all other groups have come to rest. Each move lengthens the wait, since damping may delay the next one.
  func isOver(at time: Duration) -> Bool {
    counts.values.allSatisfy { $0.isFlapping || time >= $0.lastMove + $0.reaction * (Int($0.moves) + 1) }
  }
}
