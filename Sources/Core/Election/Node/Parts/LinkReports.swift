// Keeps the peers' latest notes about one link.

import Base
import Heartbeats

struct LinkReports: Hashable, Codable, Sendable {
  struct Report: Hashable, Codable, Sendable {
    let peer: WireID
    let note: LinkNote
    let heardAt: Instant
    /// Whether the peer was answered for an address of this node. Another card or a switch may have given that answer.
    let isInOwnName: Bool
  }

  private var all: [Report] = []

  private static let lifetime: Duration = .seconds(2)
  /// The status outlasts one lost note.
  private static let statusLifetime: Duration = .seconds(3)

  mutating func take(_ report: Report) {
    all.removeAll { $0.peer == report.peer }
    all.append(report)
  }

  mutating func dropAnswersInOwnName() { all.removeAll(where: \.isInOwnName) }

  /// The newest is last.
  func current(at now: Instant) -> [Report] { all.filter { now - $0.heardAt < Self.lifetime } }

  /// The third hosts that have just answered a peer. The newest is last.
  func answerers(at now: Instant) -> [IPAddress] {
    current(at: now).filter { $0.note.state == .answered && !$0.isInOwnName }.compactMap(\.note.hosts.first)
  }

  /// The peers' addresses whose answers are no help to them.
  func refused(at now: Instant) -> [IPAddress] { current(at: now).flatMap { $0.note.details?.refused ?? [] } }

  func noteForStatus(of peer: WireID, at now: Instant) -> LinkNote? {
    all.first { $0.peer == peer && now - $0.heardAt < Self.statusLifetime }?.note
  }
}
