// A master that has lost contact with a peer may be the one that is cut off, and that peer may draw the neighbours to
// itself and then die. So it announces more often for a while. Docs/Design/Election.md#announcements

import Base
import Settings

/// Schedules the extra announcements of the VIPs that a master sends while a peer is silent.
struct Reminders: Hashable, Codable, Sendable {
  private var announcedAt: Instant?
  private var askedAt: Instant?

  private static let duration: Duration = .seconds(600)

  var hasAnnounced: Bool { announcedAt != nil }

  mutating func noteAnnouncement(at now: Instant) { (announcedAt, askedAt) = (now, nil) }

  /// Returns `.over` when an extra announcement is due. The interval is a tenth of the peer's silence, and at least 1
  /// s.
  mutating func review(_ settings: GroupSettings, _ peers: inout PeerTable, _ pass: inout Pass) -> Wait {
    guard let silence = peers.latestSilence(in: settings, pass.context), let last = announcedAt,
      last - silence < Self.duration, !peers.knowsOtherMaster(of: settings, pass.context)
    else {
      askedAt = nil
      return .pending
    }
    if pass.wait(for: .announcement, until: last + max((last - silence) / 10, .seconds(1))) == .pending {
      return .pending
    }
    return askPeers(settings, &peers, &pass)
  }

  /// Returns `.over` once the silent peers have had time to answer. If the network has just healed, another master is
  /// then heard before this node draws its clients away.
  mutating func askPeers(_ settings: GroupSettings, _ peers: inout PeerTable, _ pass: inout Pass) -> Wait {
    // The first heartbeat after a silence may be about other groups.
    let lacksReport: Bool = peers.lacksReport(pass.context) { _, peer, _ in peer.record == nil }
    guard askedAt != nil || lacksReport || peers.latestSilence(in: settings, pass.context) != nil else { return .over }
    let asked: Instant = askedAt ?? pass.now
    if askedAt == nil {
      (askedAt, peers.request.isDue) = (asked, true)
      pass.tellPeers()
    }
    // Two masters need another exchange of reports to settle which of them yields.
    let wait: Duration = peers.knowsOtherMaster(of: settings, pass.context) ? Timing.echo : Timing.catchUp
    return pass.wait(for: .announcement, until: asked + wait + pass.context.roundTrip * 3)
  }
}
