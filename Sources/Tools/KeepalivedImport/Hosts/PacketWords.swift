// The words that decide what keepalived's advertisements look like, and which ones it takes.

import Base

/// Those words of an instance, or of `global_defs`; nil for what is not said.
struct PacketWords {
  var version: Int?
  var isStrict: Bool?
  /// `auth_type`
  var authentication: String?
  var password: String?
  var hasHMAC: Bool = false
  var multicastGroups: [IPAddress.Family: IPAddress] = [:]
  /// `v3_checksum_as_v2`
  var hasPlainChecksum: Bool?
  /// `old_unicast_checksum`
  var hasOldChecksum: Bool = false
  /// `native_ipv6`
  var isIPv6: Bool = false
  /// `unicast_ttl`
  var timeToLive: Int?
  /// Whether a peer has a `max_ttl` below 255.
  var limitsTimeToLive: Bool = false
  /// `unicast_fault_no_peer`
  var needsPeers: Bool = false
  /// `down_timer_adverts`
  var missedAdvertisements: Int?

  /// Takes a statement, if it is one of them in its section.
  mutating func read(_ statement: Statement, in section: Section) {
    switch (section, statement.name) {
    case (.globalDefinitions, "vrrp_version"): version = Self.version(in: statement) ?? version
    // Of two in an instance keepalived takes the first.
    case (.instance, "version"): version = version ?? Self.version(in: statement)
    case (_, "vrrp_strict"): isStrict = true
    case (_, "strict_mode"): isStrict = BlockReader.isOn(statement)
    case (_, "auth_type"): authentication = statement.value
    case (_, "auth_pass"): password = statement.value
    case (_, "auth_hmac"): hasHMAC = true
    case (_, "vrrp_mcast_group4"), (_, "vrrp_mcast_group6"), (_, "mcast_dst_ip"):
      // keepalived passes over any other address.
      guard let group = IPAddress(statement.value ?? ""), group.isMulticast else { return }
      if statement.name != (group.family == .v4 ? "vrrp_mcast_group6" : "vrrp_mcast_group4") {
        multicastGroups[group.family] = group
      }
    case (_, "v3_checksum_as_v2"): hasPlainChecksum = BlockReader.isOn(statement)
    case (_, "old_unicast_checksum"): hasOldChecksum = statement.value == nil
    case (_, "down_timer_adverts"), (_, "vrrp_down_timer_adverts"):
      missedAdvertisements = statement.value.flatMap { Int($0) }.flatMap { (1...100).contains($0) ? $0 : nil }
    case (_, "native_ipv6"): isIPv6 = true
    case (_, "unicast_ttl"): timeToLive = statement.value.flatMap { Int($0) }
    case (_, "unicast_fault_no_peer"): needsPeers = true
    case (_, "unicast_peer"): limitsTimeToLive = limitsTimeToLive || statement.body.contains(where: Self.hasLimit)
    default: break
    }
  }

  private static func version(in statement: Statement) -> Int? {
    statement.value.flatMap { ["2", "3"].contains($0) ? Int($0) : nil }
  }

  private static func hasLimit(_ peer: Statement) -> Bool {
    zip(peer.words, peer.arguments).contains { $0 == "max_ttl" && $1 != "255" }
  }
}
