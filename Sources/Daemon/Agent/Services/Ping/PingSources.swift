// A ping needs an address of this host to come from. Without one it is not sent, and the node takes over as if it had
// gone unanswered. The operator has to hear of that before heartbeats are blocked.

import Base
import Election
import Settings

/// Finds the interfaces on which this host cannot ping a group's VIPs.
struct PingSources {
  private struct Gap: Hashable {
    let interface: String
    let family: IPAddress.Family
  }

  private var reported: Set<Gap> = []

  /// Returns a warning for each interface and family that has lost or lacks a source address, unless already reported.
  ///
  /// - Parameter down: The interfaces that are down. They are skipped, since they lose addresses with their carrier.
  mutating func review(_ settings: ClusterSettings, ports: [String: PingExchange.Port], down: Set<String>) -> [String] {
    var gaps: Set<Gap> = reported.filter { down.contains($0.interface) }
    var warnings: [String] = []
    for group in settings.pingsVIP && settings.isGated ? settings.groups : [] {
      guard group.isPingable, group.priorities[settings.here] != nil, group.priorities.count(where: { $0 != nil }) > 1
      else { continue }
      for gap in Self.gaps(of: group, ports) where !down.contains(gap.interface) {
        guard gaps.insert(gap).inserted, !reported.contains(gap) else { continue }
        warnings.append(
          "\(group.name): this host has no IPv\(gap.family.rawValue) address of its own on \(gap.interface), so it cannot ping "
            + "the VIPs there, and blocked heartbeats will cause a split brain; add one, or set `heartbeat.ping-vip: false`"
        )
      }
    }
    reported = gaps
    return warnings
  }

  /// Returns the group's interfaces that lack a source address. One address in any of the VIPs' families is enough.
  private static func gaps(of group: GroupSettings, _ ports: [String: PingExchange.Port]) -> [Gap] {
    let wanted: [Gap] = group.virtualAddresses.map { Gap(interface: $0.interface, family: $0.address.family) }.uniqued()
    return wanted.filter { gap in
      guard let port = ports[gap.interface] else { return false }
      return !port.addresses.contains { wanted.contains(Gap(interface: gap.interface, family: $0.family)) }
    }
  }
}
