/// The attributes of conntrack messages, `CTA_…` in nfnetlink_conntrack.h. Older headers lack some of them.
struct ConntrackAttribute: RawRepresentable {
  let rawValue: UInt32

  // Of an entry.
  static let original: Self = Self(rawValue: 1)
  static let reply: Self = Self(rawValue: 2)
  static let status: Self = Self(rawValue: 3)
  static let protocolInfo: Self = Self(rawValue: 4)
  static let id: Self = Self(rawValue: 12)
  static let statusMask: Self = Self(rawValue: 26)
  // Of a tuple.
  static let addresses: Self = Self(rawValue: 1)
  static let ports: Self = Self(rawValue: 2)
  // Of its addresses.
  static let sourceV4: Self = Self(rawValue: 1)
  static let destinationV4: Self = Self(rawValue: 2)
  static let sourceV6: Self = Self(rawValue: 3)
  static let destinationV6: Self = Self(rawValue: 4)
  // Of its ports.
  static let protocolNumber: Self = Self(rawValue: 1)
  static let sourcePort: Self = Self(rawValue: 2)
  static let destinationPort: Self = Self(rawValue: 3)
  // Of the protocol's information, and within that.
  static let tcp: Self = Self(rawValue: 1)
  static let tcpState: Self = Self(rawValue: 1)
}
