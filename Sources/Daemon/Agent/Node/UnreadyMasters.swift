// Where a `master` hook starts the service and no probe tests it, only the hook's success shows that clients are served.

import Base

/// The groups that this node has taken, and whose hooks may not have succeeded yet. Pure.
struct UnreadyMasters {
  private var watched: [String: (since: Instant, isFinalAt: Instant)] = [:]

  /// Most hooks end much sooner, and would only add noise to the report.
  static let patience: Duration = .seconds(2)

  var isEmpty: Bool { watched.isEmpty }

  /// - Parameter delay: How long the hook may be postponed.
  mutating func watch(_ group: String, delay: Duration, at now: Instant) { watched[group] = (now, now + delay) }

  /// Returns since when each group has waited for its hooks, and stops watching those that are ready.
  mutating func review(at now: Instant, awaitsHooks: (String) -> Bool) -> [String: Instant] {
    var unready: [String: Instant] = [:]
    for (group, times) in watched where now - times.since >= Self.patience {
      if awaitsHooks(group) {
        unready[group] = times.since
      } else if now - times.isFinalAt >= Self.patience {
        watched[group] = nil
      }
    }
    return unready
  }
}
