// What an operator decides about a virtual router, and whom it does not talk to.

import Base

/// One virtual router as one host is told to play it.
package struct RouterSettings: Hashable, Codable, Sendable {
  /// Its number, 1 to 255 (VRID): the same on all hosts, and different from that of any other one on the link.
  package var number: UInt8
  package var version = Advertisement.Version.v3
  /// How often this host advertises as master.
  package var interval: Duration = .seconds(1)
  /// In version 2 only.
  package var password: Password?
  /// The other routers, where they are told one by one and not as a group.
  package var peers: [IPAddress] = []
  package var checksum = ChecksumRule.pseudoHeader
  /// Where advertisements are sent and heard; nil for the interface of the first address.
  package var interface: String?
  /// Where they are sent to without `peers`; nil for the group of the standard.
  package var multicastGroup: IPAddress?
  /// Addresses that move along, and that advertisements leave out.
  package var unadvertised: [IPAddress] = []

  package init(number: UInt8) { self.number = number }

  /// Why an advertisement for this virtual router is not taken.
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

  /// Why an advertisement with this router's number is not taken; nil when it is.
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

  /// Which of a host's addresses on the interface it sends from.
  ///
  /// - Parameters:
  ///   - addresses: The addresses of the router's family that do not move.
  ///   - preferred: The host's node addresses.
  package func source(among addresses: [IPAddress], preferred: [IPAddress]) -> IPAddress? {
    // The other routers send to the address by which `peers` knows this one, and may take no other for its sender.
    let listed: [IPAddress] = addresses.filter(peers.contains)
    let isLinkLocal: Bool = peers.allSatisfy(\.isLinkLocal)
    let usable: [IPAddress] =
      listed.isEmpty ? addresses.filter { $0.family == .v4 || $0.isLinkLocal == isLinkLocal } : listed
    return usable.first(where: preferred.contains) ?? usable.first
  }

  /// The times of this version that an interval may have.
  package static func intervals(of version: Advertisement.Version) -> (range: ClosedRange<Duration>, step: Duration) {
    switch version {
    case .v2: (.seconds(1) ... .seconds(255), .seconds(1))
    case .v3: (.milliseconds(10) ... .milliseconds(40_950), .milliseconds(10))
    }
  }
}
