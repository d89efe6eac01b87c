// A master that has lost contact with a peer may be the one that is cut off, and that peer may draw the neighbours to
// itself and then die. So it announces more often for a while. Docs/Design/Election.md, "Announcements".

import Base
import Settings

/// The additional announcements beside a silent peer.
struct Reminders: Hashable, Codable, Sendable {
  private var announcedAt: Instant?
  private var askedAt: Instant?

  private static let duration: Duration = .seconds(600)

  mutating func noteAnnouncement(at now: Instant) { (announcedAt, askedAt) = (now, nil) }

  /// Whether one is due now. The pauses grow with the silence, from a second on.
  mutating func isDue(
    _ settings: GroupSettings,
    _ peers: inout PeerTable,
    _ context: Context,
    _ alarms: inout Alarms,
    _ outbox: inout Outbox
  ) -> Bool {
    guard let silence = peers.latestSilence(in: settings, context), let last = announcedAt,
      last - silence < Self.duration, !peers.knowsOtherMaster(of: settings, context)
    else {
      askedAt = nil
      return false
    }
    if alarms.wait(for: .announcement, until: last + max((last - silence) / 10, .seconds(1)), context) { return false }
    // If the network has just healed, a live master answers before this node draws its clients away.
    let asked: Instant = askedAt ?? context.now
    if askedAt == nil { (askedAt, peers.request.isDue, outbox.isDirty) = (asked, true, true) }
    return !alarms.wait(for: .announcement, until: asked + Timing.catchUp + context.roundTrip * 3, context)
  }
}
