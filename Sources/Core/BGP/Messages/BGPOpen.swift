// OPEN (RFC 4271, section 4.2) with the capabilities (RFC 5492) that matter to a speaker that only announces.
//
// Graceful restart is not among them on purpose: a router would keep the routes of a host whose session has ended.

import Base

/// What one side says about itself.
package struct BGPOpen: Hashable, Sendable {
  package var autonomousSystem: UInt32
  package var holdSeconds: UInt16
  package var identifier: UInt32
  /// The unicast families. A speaker without the capability has IPv4 alone (RFC 4760).
  package var families: Set<IPAddress.Family> = [.v4, .v6]
  /// RFC 6793.
  package var hasFourByteAS: Bool = true
  /// RFC 2918.
  package var hasRouteRefresh: Bool = true
  /// Whether IPv4 routes may have an IPv6 next hop (RFC 8950).
  package var hasExtendedNextHop: Bool = false

  package init(autonomousSystem: UInt32, holdSeconds: UInt16, identifier: UInt32) {
    (self.autonomousSystem, self.holdSeconds, self.identifier) = (autonomousSystem, holdSeconds, identifier)
  }

  private enum Capability: UInt8 {
    case multiprotocol = 1
    case routeRefresh = 2
    case extendedNextHop = 5
    case fourByteAS = 65
  }

  private static let version: UInt8 = 4
  private static let capabilitiesParameter: UInt8 = 2
  /// AFI and SAFI of IPv4 unicast, and the AFI of IPv6.
  private static let ipv4OverIPv6: [UInt8] = [0, 1, 0, 1, 0, 2]

  init(_ body: ArraySlice<UInt8>) throws(BGPNotification) {
    var reader = BGPReader(body, truncation: .malformedOpen)
    guard try reader.number(UInt8.self) == Self.version else { throw .unsupportedVersion }
    autonomousSystem = UInt32(try reader.number(UInt16.self))
    holdSeconds = try reader.number(UInt16.self)
    identifier = try reader.number(UInt32.self)
    (hasFourByteAS, hasRouteRefresh) = (false, false)
    var named: [UInt32] = []
    for var parameter in try Self.capabilityParameters(&reader) {
      while !parameter.rest.isEmpty {
        let capability: Capability? = Capability(rawValue: try parameter.number(UInt8.self))
        let length = Int(try parameter.number(UInt8.self))
        var value: BGPReader = try parameter.part(length)
        switch capability {
        // The byte between AFI and SAFI is reserved.
        case .multiprotocol: named.append(try value.number(UInt32.self) & 0xffff_00ff)
        case .routeRefresh: hasRouteRefresh = true
        case .fourByteAS: (autonomousSystem, hasFourByteAS) = (try value.number(UInt32.self), true)
        case .extendedNextHop:
          while !value.rest.isEmpty {
            if try value.bytes(Self.ipv4OverIPv6.count).elementsEqual(Self.ipv4OverIPv6) { hasExtendedNextHop = true }
          }
        case nil: break
        }
      }
    }
    families = named.isEmpty ? [.v4] : Set(named.compactMap { IPAddress.Family(unicast: $0) })
  }

  /// The optional parameters, whose lengths have two bytes in the form of RFC 9072.
  private static func capabilityParameters(_ reader: inout BGPReader) throws(BGPNotification) -> [BGPReader] {
    var total = Int(try reader.number(UInt8.self))
    let isExtended: Bool = total > 0 && reader.rest.first == 0xff
    if isExtended {
      _ = try reader.bytes(1)
      total = Int(try reader.number(UInt16.self))
    }
    guard total == reader.rest.count else { throw .malformedOpen }
    var parameters: [BGPReader] = []
    while !reader.rest.isEmpty {
      guard try reader.number(UInt8.self) == capabilitiesParameter else { throw .unsupportedParameter }
      let length: Int = try isExtended ? Int(reader.number(UInt16.self)) : Int(reader.number(UInt8.self))
      parameters.append(try reader.part(length))
    }
    return parameters
  }

  var body: [UInt8] {
    var capabilities: [UInt8] = []
    // Some routers insist on this capability for IPv4 too.
    for family in families.sorted() {
      capabilities += [Capability.multiprotocol.rawValue, 4] + family.unicast.bigEndianBytes
    }
    if hasRouteRefresh { capabilities += [Capability.routeRefresh.rawValue, 0] }
    if hasExtendedNextHop { capabilities += [Capability.extendedNextHop.rawValue, 6] + Self.ipv4OverIPv6 }
    if hasFourByteAS {
      capabilities += [Capability.fourByteAS.rawValue, 4] + autonomousSystem.bigEndianBytes
    }
    let parameters: [UInt8] =
      capabilities.isEmpty ? [] : [Self.capabilitiesParameter, UInt8(capabilities.count)] + capabilities
    var body: [UInt8] = [Self.version]
    body += Self.twoBytes(of: autonomousSystem).bigEndianBytes
    body += holdSeconds.bigEndianBytes
    body += identifier.bigEndianBytes
    return body + [UInt8(parameters.count)] + parameters
  }

  /// An AS for a field of two bytes.
  static func twoBytes(of autonomousSystem: UInt32) -> UInt16 {
    UInt16(exactly: autonomousSystem) ?? UInt16(BGPSettings.transitionalAS)
  }
}
