// The configuration of a VRRP virtual router, and the checks of received advertisements against it.

import Base

/// The settings of one virtual router on one host.
package struct RouterSettings: Hashable, Codable, Sendable {
  /// Its number, 1 to 255 (VRID): the same on all hosts, and different from that of any other one on the link.
  package var number: UInt8
  package var version = Advertisement.Version.v3
  /// How often this host advertises as master.
  package var interval: Duration = .seconds(1)
  /// The plain-text password, which only version 2 has.
  package var password: Password?
  /// The unicast addresses of the other routers; empty for multicast.
  package var peers: [IPAddress] = []
  package var checksum = ChecksumRule.pseudoHeader
  /// Where advertisements are sent and heard; nil for the interface of the first address.
  package var interface: String?
  /// The destination of advertisements if `peers` is empty; nil for the standard multicast group.
  package var multicastGroup: IPAddress?
  /// VIPs that move with the virtual router but are not listed in its advertisements.
  package var unadvertised: [IPAddress] = []

  package init(number: UInt8) { self.number = number }

  /// The reason for discarding an advertisement that has this virtual router's VRID.
  package enum Mismatch: Hashable, Sendable, CustomStringConvertible {
    case version(Advertisement.Version)
    case password
    case interval(Duration)
    case stranger

    package var description: String {
      switch self {
      case .version(let version): "it speaks version \(version.rawValue)"
      case .password: "its password differs"
      case .interval(let interval):
        "its interval is \(DurationText.format(interval)), and version 2 requires the same on all routers"
      case .stranger: "its sender is not in `peers`"
      }
    }
  }

  /// Why an advertisement with this router's VRID must be discarded; nil if it is acceptable.
  package func mismatch(of advertisement: Advertisement, from source: IPAddress) -> Mismatch? {
    guard peers.isEmpty || peers.contains(source) else { return .stranger }
    guard advertisement.version == version else { return .version(advertisement.version) }
    guard version == .v2 else { return nil }
    guard advertisement.password == password else { return .password }
    return advertisement.interval == interval ? nil : .interval(advertisement.interval)
  }

  /// Skew_Time, which lets the backup with the highest priority take over first (RFC 9568 and RFC 3768, section 6.1).
  package func skew(priority: Int, masterInterval: Duration) -> Duration {
    (version == .v2 ? .seconds(1) : masterInterval) * (256 - priority) / 256
  }

  /// Chooses the source address of this host's advertisements.
  ///
  /// - Parameters:
  ///   - addresses: The addresses of the router's family that do not move.
  ///   - preferred: The host's node addresses.
  package func source(among addresses: [IPAddress], preferred: [IPAddress]) -> IPAddress? {
    // The other routers may accept unicast advertisements only from the address that `peers` lists for this host.
    let listed: [IPAddress] = addresses.filter(peers.contains)
    let isLinkLocal: Bool = peers.allSatisfy(\.isLinkLocal)
    let usable: [IPAddress] =
      listed.isEmpty ? addresses.filter { $0.family == .v4 || $0.isLinkLocal == isLinkLocal } : listed
    return usable.first(where: preferred.contains) ?? usable.first
  }

  /// The range and the resolution of the advertisement interval in a version of VRRP.
  package static func intervals(of version: Advertisement.Version) -> (range: ClosedRange<Duration>, step: Duration) {
    switch version {
    case .v2: (.seconds(1) ... .seconds(255), .seconds(1))
    case .v3: (.milliseconds(10) ... .milliseconds(40_950), .milliseconds(10))
    }
  }
}
