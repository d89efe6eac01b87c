// Values derived from the settings, cached because every turn needs them.

import Base
import Settings

package struct SettingsIndex: Hashable, Codable, Sendable {
  package let members: Members
  /// Maps each group's id to its index in the settings.
  package let groups: [WireID: Int]
  let clusterID: UInt64
  package let fingerprint: UInt64
  /// How many virtual addresses all groups have.
  let addressCount: Int
  /// Whether any group needs a majority.
  let hasQuorum: Bool
  /// How long the rate limit on moves may make a group wait for other groups.
  let pacing: Duration
  /// Whether this node is a candidate in no group and at most votes, as a witness does.
  let servesNothing: Bool
  /// The upper limit to which stalls can raise the adaptive timeout.
  let longestTimeout: Duration
  /// The interfaces of all VIPs.
  let interfaces: Set<String>
  let hasMasterHook: Bool

  init(_ settings: ClusterSettings, fingerprint: UInt64) {
    members = Members(settings)
    let positions = settings.groups.enumerated().map { (WireID(name: $1.name), $0) }
    groups = Dictionary(positions, uniquingKeysWith: { first, _ in first })
    clusterID = settings.clusterID
    self.fingerprint = fingerprint
    addressCount = settings.addressCount
    hasQuorum = settings.hasQuorum
    pacing = settings.pacing
    servesNothing = !settings.serves(settings.here)
    longestTimeout = AdaptiveTimeout.limit(of: settings)
    interfaces = Set(settings.groups.flatMap { $0.virtualAddresses.map(\.interface) })
    hasMasterHook = settings.groups.contains { $0.hooks[.master] != nil }
  }
}
