// Who holds a group is noted whenever it changes, whatever state this node is in: the history of a service is made of that, and a
// node that may not take the group itself is the one that can tell for how long nobody did.

import Base

/// Who holds a group, as it was last noted.
enum Tenure: Hashable, Codable, Sendable {
  /// Nothing was noted: this node listens, or holds the group itself.
  case unknown
  /// Another node, by its position.
  case held(by: Int)
  /// A router that VRRP has elected.
  case heldByRouter(IPAddress)
  /// Nobody, since then.
  case vacant(since: Instant, isNoted: Bool)
}

extension Group {
  /// Notes who holds the group if that has changed, and that nobody does once a takeover should have been over.
  mutating func noteTenure(_ context: Context, _ outbox: inout Outbox) {
    guard publicState != .initial, !isMaster else {
      tenure = .unknown
      return
    }
    if let holder = incumbent(context) {
      guard tenure != .held(by: holder) else { return }
      tenure = .held(by: holder)
      let term = peers[holder].record?.term ?? 0
      outbox.journal(.masterSeen(group: settings.name, node: context.names[holder], term: term))
      return
    }
    // Another node, out of hearing, may have the votes, or answer pings.
    guard !permits.isRefused, ping?.isBlocked != true else {
      tenure = .unknown
      return
    }
    var start = context.now
    if case .vacant(let since, let isNoted) = tenure {
      if isNoted { return }
      start = since
    }
    let end = start + max(Self.vacancy, context.timing.detectionTime() * 2) + context.pacing
    tenure = .vacant(since: start, isNoted: context.now >= end)
    if context.now >= end { return outbox.journal(.vacant(group: settings.name, for: context.now - start)) }
    // One that can take the group looks at it often enough.
    if candidacy == nil { _ = wait(for: .vacancy, until: end, context) }
  }

  /// By then a takeover is over, even of many groups at once.
  static let vacancy: Duration = .seconds(1)
}
