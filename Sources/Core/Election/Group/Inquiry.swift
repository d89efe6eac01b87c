// Asking the others to report on a group: whoever is about to act on what a node said last makes sure that this still holds.
// The report of a change may have got lost.

import Base

/// Whether and when the others are asked to report on a group.
struct Inquiry: Hashable, Codable, Sendable {
  /// When they were last asked.
  var askedAt: Instant?
  /// Whether that is still to be sent.
  var isDue = false
  /// Any report is news, even if it is what the node said before.
  var takesAnyReport = false

  /// The least time between two questions.
  static let spacing: Duration = .milliseconds(10)
}

extension Group {
  /// Whether a report is missing from a live node that knows the group. It may have become eligible, or even master, and its
  /// report of that got lost: so it is asked, until it answers or is dead. Whoever has not spoken of the group in its present
  /// incarnation, under the configuration that it has, may not know it, and is not waited for here.
  func lacksReport(
    _ context: Context,
    from isAwaited: (_ node: Int, _ peer: PeerRecord, _ status: PeerStatus) -> Bool
  ) -> Bool {
    peers.indices.contains { node in
      let status = context.peers[node]
      return status.isAlive && peers[node].knowsGroup(status) && isAwaited(node, peers[node], status)
    }
  }

  /// Asks the others to report on the group, now and every few milliseconds.
  mutating func requestReports(_ context: Context, _ outbox: inout Outbox) {
    inquiry.takesAnyReport = true
    let spacing = max(Inquiry.spacing, context.speakingTime)
    if let askedAt = inquiry.askedAt, wait(for: .reports, until: askedAt + spacing, context) { return }
    inquiry.askedAt = context.now
    inquiry.isDue = true
    outbox.isDirty = true
    _ = wait(for: .reports, until: context.now + spacing, context)
  }
}
