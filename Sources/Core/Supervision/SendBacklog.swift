// Whether the other end of a line still reads: an agent that beats to a guardian which does not listen has none.

import Base

/// How long what was sent has been left unread.
package struct SendBacklog: Hashable, Sendable {
  /// Since when the other end has been seen not to read.
  private var unreadSince: Instant?

  package init() {}

  /// How long the other end may leave unread what it was sent.
  package static let timeout = Duration.seconds(1)

  /// Takes a look before more is sent.
  ///
  /// - Parameters:
  ///   - isAllRead: Whether everything that was sent has been read.
  ///   - addresses: How many the other end may be removing just now, for a millisecond each.
  /// - Returns: Whether the timeout has passed, so that the other end is to be replaced. It is asked for once each
  ///   time.
  package mutating func isLost(isAllRead: Bool, addresses: Int = 0, at now: Instant) -> Bool {
    guard !isAllRead else {
      unreadSince = nil
      return false
    }
    let since = unreadSince ?? now
    let isLost = now - since > Self.timeout + .milliseconds(addresses)
    unreadSince = isLost ? now : since
    return isLost
  }
}
