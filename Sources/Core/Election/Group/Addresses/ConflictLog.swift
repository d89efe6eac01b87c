import Base
import Settings

/// The other hosts that answer for the VIPs of a master, and when each last did.
struct ConflictLog: Hashable, Codable, Sendable {
  private var seenAt: [AddressConflict: Instant] = [:]

  /// The most conflicts that are remembered. Anybody on the link could forge MAC addresses without end.
  private static let capacity: Int = 16

  /// Records a conflict, and returns whether it is new. Returns false if the log is full.
  mutating func note(_ claim: AddressConflict, _ settings: AnnouncementSettings, at now: Instant) -> Bool {
    var current: [AddressConflict: Instant] = recent(settings, at: now)
    let isNew: Bool = current[claim] == nil
    guard !isNew || current.count < Self.capacity else { return false }
    current[claim] = now
    seenAt = current
    return isNew
  }

  /// Returns the recently seen conflicts, sorted by address and owner.
  func list(_ settings: AnnouncementSettings, at now: Instant) -> [AddressConflict] {
    guard !seenAt.isEmpty else { return [] }
    return recent(settings, at: now).keys.sorted { ("\($0.address)", $0.owner) < ("\($1.address)", $1.owner) }
  }

  /// Returns the conflicts seen within three refresh intervals. Each round of announcements checks for conflicts again.
  private func recent(_ settings: AnnouncementSettings, at now: Instant) -> [AddressConflict: Instant] {
    seenAt.filter { now - $0.value < settings.refresh * 3 }
  }
}
