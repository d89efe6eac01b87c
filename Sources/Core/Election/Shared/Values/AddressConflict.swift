// A host outside the cluster answers for a VIP: it was configured by hand, or it is a leftover. Only a person can tell
// who is right, so the operator chooses beforehand, with `on-conflict`.

import Base
import Settings

/// A host that says that it has an address.
package struct AddressConflict: Hashable, Sendable, CustomStringConvertible, Codable {
  package let address: IPAddress
  /// Such as its MAC address.
  package let owner: String

  package init(address: IPAddress, owner: String) { (self.address, self.owner) = (address, owner) }

  package var description: String { "\(owner) also answers for \(address)" }
}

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
