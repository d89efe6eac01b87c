// By default, a switch with ARP inspection disables a port that sends more than 15 ARP frames in a second. All parts of
// the agent therefore share one budget. Docs/Design/Election.md#announcements

import Base
import Settings
import Synchronization

/// Counts the ARP frames of the last second. Any thread may use it.
final class ARPBudget: Sendable {
  enum Kind: Sendable {
    /// Gratuitous ARP, and the probes for address conflicts.
    case announcement
    /// All other requests.
    case question
  }

  private struct State {
    var limit: Int?
    var sent: [(kind: Kind, at: Instant)] = []

    mutating func expire(at now: Instant) { sent.removeAll { now - $0.at >= ARPBudget.window } }
  }

  private let state = Mutex(State())

  /// More VIPs cannot be announced in good time within the limit, so their frames are not counted.
  static let mostVIPs: Int = 4
  /// A little more than a second, because a frame may leave some time after it was counted.
  static let window: Duration = .milliseconds(1050)

  var isLimited: Bool { state.withLock { $0.limit != nil } }

  func configure(_ settings: ClusterSettings) {
    let announced: [GroupSettings] = settings.ownGroups.filter { $0.supports(.announce) }
    configure(vips: announced.flatMap(\.virtualAddresses).count { $0.address.family == .v4 })
  }

  /// Of 14 frames, one for each VIP and three more are left for the kernel's replies and for gateway probes.
  func configure(vips: Int) { state.withLock { $0.limit = vips <= Self.mostVIPs ? 11 - vips : nil } }

  /// Neither kind gets the whole budget, so that it cannot starve the other. Announcements leave more of it unused,
  /// because after a move the peers and the kernel's neighbour table all ask at once.
  func hasRoom(for kind: Kind, frames: Int = 1, at now: Instant) -> Bool {
    state.withLock { (state: inout State) -> Bool in
      guard let limit = state.limit else { return true }
      state.expire(at: now)
      let announcements: Int = state.sent.count { $0.kind == .announcement }
      let total: Int = state.sent.count + frames
      switch kind {
      case .announcement: return total <= limit && announcements + frames <= limit - 3
      case .question: return total <= limit - (announcements > 0 ? 2 : 1)
      }
    }
  }

  /// Counts a frame. An urgent one is sent and counted even if there is no room.
  func note(_ kind: Kind, at now: Instant) {
    state.withLock { (state: inout State) in
      guard state.limit != nil else { return }
      state.expire(at: now)
      state.sent.append((kind, now))
    }
  }
}
