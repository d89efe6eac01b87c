// What the reconciler tells people.

import Base
import Settings

/// Something that became of a group in the cloud.
package enum ProviderEvent: Hashable, Sendable {
  /// The cloud points here, so long after the promotion or after it was found to point elsewhere.
  case moved(isRepair: Bool, after: Duration)
  case misplaced(CloudView)
  /// The first failure, or one of another kind.
  case failed(ProviderFailure)
  case recovered(ProviderAction)
}

/// How a group stands with its provider on this node.
package struct ProviderStatus: Sendable {
  package struct Counts: Hashable, Sendable {
    /// After promotions.
    package var moves: UInt64 = 0
    package var repairs: UInt64 = 0
    package var failures: UInt64 = 0
    package var throttled: UInt64 = 0
  }

  /// Only the holder has a view.
  package let view: CloudView?
  package let seenAt: Instant?
  /// Whether a move is under way or waits for its next attempt.
  package let isMoving: Bool
  /// Nil before the first check, and while checks fail for another reason.
  package let hasGoodCredentials: Bool?
  package let checkedAt: Instant?
  package let running: ProviderAction?
  /// That of `move` or `locate`, or else that of `check`.
  package let failure: ProviderFailure?
  package let counts: Counts
  package let lastMoveTook: Duration?
}
