import Base
import Settings

/// The other hosts that answer for the VIPs of a master, and when each last did.
struct ConflictLog: Hashable, Codable, Sendable {
  private var seenAt: [AddressConflict: Instant] = [:]

  /// Anybody on the link can make up MAC addresses without end.
  private static let capacity: Int = 16

  /// Notes a conflict. Whether it is a new one.
  mutating func note(_ claim: AddressConflict, _ settings: AnnouncementSettings, at now: Instant) -> Bool {
    var current: [AddressConflict: Instant] = recent(settings, at: now)
    let isNew: Bool = current[claim] == nil
    guard !isNew || current.count < Self.capacity else { return false }
    current[claim] = now
    seenAt = current
    return isNew
  }

  /// The conflicts that were seen of late, sorted.
  func list(_ settings: AnnouncementSettings, at now: Instant) -> [AddressConflict] {
    guard !seenAt.isEmpty else { return [] }
    return recent(settings, at: now).keys.sorted { ("\($0.address)", $0.owner) < ("\($1.address)", $1.owner) }
  }

  /// Each round of announcements asks again.
  private func recent(_ settings: AnnouncementSettings, at now: Instant) -> [AddressConflict: Instant] {
    seenAt.filter { now - $0.value < settings.refresh * 3 }
  }
}
