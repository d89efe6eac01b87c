// What a VRRP master says of itself, once in each interval: RFC 9568 (version 3) and RFC 3768 (version 2).

import Base

/// One VRRP advertisement.
package struct Advertisement: Hashable, Codable, Sendable {
  /// The protocol's version.
  package enum Version: UInt8, Codable, Sendable, CaseIterable {
    case v2 = 2
    case v3 = 3
  }

  package var version: Version
  /// The virtual router's number, 1 to 255 (VRID).
  package var router: UInt8
  /// 1 to 254; 255 for the owner of the addresses, 0 for a master that stops.
  package var priority: UInt8
  /// How often the master says so. In version 2 whole seconds up to 255, in version 3 hundredths of a second up to
  /// 40.95 s.
  package var interval: Duration
  /// The virtual addresses, all of one family.
  package var addresses: [IPAddress]
  /// What version 2 has for authentication; nil for none.
  package var password: Password?

  package init(
    version: Version,
    router: UInt8,
    priority: UInt8,
    interval: Duration,
    addresses: [IPAddress],
    password: Password? = nil
  ) {
    self.version = version
    self.router = router
    self.priority = priority
    self.interval = interval
    self.addresses = addresses
    self.password = password
  }

  /// The priority of a master that stops.
  package static let stopping: UInt8 = 0
  /// The IP protocol.
  package static let ipProtocol: UInt8 = 112
  /// The time to live, or hop limit, of each packet: a routed packet has less (RFC 9568, section 5.1.1.3).
  package static let timeToLive: UInt8 = 255

  /// Where all routers of a link listen.
  package static func group(of family: IPAddress.Family) -> IPAddress {
    family == .v4 ? IPAddress(v4: 0xe000_0012) : IPAddress(v6: 0xff02 << 112 | 0x12)
  }
}

/// The password of version 2 (RFC 2338, section 5.3.6.2). Everybody on the link can read it.
package struct Password: Hashable, Codable, Sendable {
  /// The field as it is sent: 8 bytes.
  package let bytes: [UInt8]

  /// - Parameter text: The first 8 bytes of it count.
  package init(_ text: String) { self.init(bytes: Array(text.utf8)) }

  init(bytes: some Collection<UInt8>) {
    self.bytes = Array(bytes.prefix(Self.length)) + Array(repeating: 0, count: max(Self.length - bytes.count, 0))
  }

  package static let length = 8
}
