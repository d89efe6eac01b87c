/// The attributes of conntrack messages, `CTA_…` in nfnetlink_conntrack.h. Older headers lack some of them.
struct ConntrackAttribute: RawRepresentable {
  let rawValue: UInt32

  // Of an entry.
  static let original = Self(rawValue: 1)
  static let reply = Self(rawValue: 2)
  static let status = Self(rawValue: 3)
  static let protocolInfo = Self(rawValue: 4)
  static let id = Self(rawValue: 12)
  static let zone = Self(rawValue: 18)
  static let statusMask = Self(rawValue: 26)
  // Of a tuple.
  static let addresses = Self(rawValue: 1)
  static let ports = Self(rawValue: 2)
  // Of its addresses.
  static let sourceV4 = Self(rawValue: 1)
  static let destinationV4 = Self(rawValue: 2)
  static let sourceV6 = Self(rawValue: 3)
  static let destinationV6 = Self(rawValue: 4)
  // Of its ports.
  static let protocolNumber = Self(rawValue: 1)
  static let sourcePort = Self(rawValue: 2)
  static let destinationPort = Self(rawValue: 3)
  // Of the protocol's information, and within that.
  static let tcp = Self(rawValue: 1)
  static let tcpState = Self(rawValue: 1)
  static let originalFlags = Self(rawValue: 4)
  static let replyFlags = Self(rawValue: 5)

  func field(_ value: [UInt8]) -> [UInt8] { attribute(Int(rawValue), value) }

  /// With other attributes as its value.
  func nest(_ value: [UInt8]) -> [UInt8] { attribute(Int(rawValue) | 0x8000, value) }
}
