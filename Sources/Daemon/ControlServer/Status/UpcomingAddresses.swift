// A restart loads the file on disk, so a VIP that this file has dropped is no reason to keep the daemon running.

import Base
import Election
import Settings

/// The VIPs that the daemon would have after a restart.
struct UpcomingAddresses: Sendable {
  /// The group of each VIP; nil while the file on disk is in force or invalid, and all VIPs stay.
  private let groups: [IPAddress: String]?

  init(_ onDisk: ClusterSettings?) {
    groups = onDisk.map { (settings: ClusterSettings) -> [IPAddress: String] in
      let pairs: [(IPAddress, String)] = settings.groups.flatMap { (group: GroupSettings) in
        group.virtualAddresses.map { ($0.address, group.name) }
      }
      return Dictionary(pairs) { first, _ in first }
    }
  }

  /// Whether one of the VIPs that a successor lacks in a group stays.
  ///
  /// - Parameter isRegrouped: Whether the successor has VIPs of this group in another one, where it would serve them.
  func include(_ missing: MissingAddresses, of group: String, isRegrouped: Bool) -> Bool {
    groups?.contains { missing.named.contains($0.key) && ($0.value == group || !isRegrouped) } ?? true
  }
}
