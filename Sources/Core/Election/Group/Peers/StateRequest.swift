// Asks the peers to report on a group. A node that is about to act on a peer's last report first makes sure that it
// still holds, since the report of a change may have been lost.

import Base

/// Whether and when the peers are asked to report on a group.
struct StateRequest: Hashable, Codable, Sendable {
  private var askedAt: Instant?
  /// Whether the request is still to be sent.
  var isDue: Bool = false
  /// Whether any report from a peer triggers an evaluation of the group, even one that repeats the last report.
  var takesAnyReport: Bool = false

  /// The least time between two requests.
  private static let spacing: Duration = .milliseconds(10)

  /// Asks the peers for their reports, at most once per `spacing`, and sets a timer to ask again.
  mutating func send(_ pass: inout Pass) {
    takesAnyReport = true
    let spacing: Duration = max(Self.spacing, pass.context.speakingTime)
    if let askedAt, pass.wait(for: .reports, until: askedAt + spacing) == .pending { return }
    askedAt = pass.now
    isDue = true
    pass.tellPeers()
    pass.wait(for: .reports, until: pass.now + spacing)
  }
}
