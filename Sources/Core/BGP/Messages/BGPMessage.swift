// The messages of BGP-4 and their frame (RFC 4271, section 4.1): 16 bytes of ones, a length and a type.

import Base

package enum BGPMessage: Hashable, Sendable {
  case open(BGPOpen)
  /// Its body is not looked into, since this speaker learns no routes. `BGPUpdates` writes those that it sends.
  case update(ArraySlice<UInt8>)
  case notification(BGPNotification)
  case keepalive
  /// A request to send the routes of a family again (RFC 2918); nil for one that is to be ignored.
  case routeRefresh(IPAddress.Family?)

  static let marker = [UInt8](repeating: 0xff, count: 16)
  static let headerLength: Int = 19
  package static let longest: Int = 4096

  enum Kind: UInt8 {
    case open = 1
    case update, notification, keepalive, routeRefresh

    /// The lengths that it can have with its header.
    var lengths: ClosedRange<Int> {
      switch self {
      case .open: 29...longest
      case .update, .routeRefresh: 23...longest
      case .notification: 21...longest
      case .keepalive: headerLength...headerLength
      }
    }
  }

  /// - Throws: The NOTIFICATION to send.
  init(_ kind: Kind, body: ArraySlice<UInt8>) throws(BGPNotification) {
    var reader = BGPReader(body, truncation: .badLength(body.count + Self.headerLength))
    switch kind {
    case .open: self = .open(try BGPOpen(body))
    case .update: self = .update(body)
    case .keepalive: self = .keepalive
    case .notification:
      let (code, subcode): (UInt8, UInt8) = (try reader.number(UInt8.self), try reader.number(UInt8.self))
      self = .notification(BGPNotification(code: code, subcode: subcode, data: Array(reader.rest)))
    case .routeRefresh: self = .routeRefresh(IPAddress.Family(unicast: try reader.number(UInt32.self)))
    }
  }

  /// The message in its frame.
  package var bytes: [UInt8] {
    var body: [UInt8] = []
    let kind: Kind
    switch self {
    case .open(let open): (kind, body) = (.open, open.body)
    case .update(let bytes): (kind, body) = (.update, Array(bytes))
    case .notification(let notice): (kind, body) = (.notification, [notice.code, notice.subcode] + notice.data)
    case .keepalive: kind = .keepalive
    case .routeRefresh(let family): (kind, body) = (.routeRefresh, (family?.unicast ?? 0).bigEndianBytes)
    }
    var bytes: [UInt8] = Self.marker
    bytes += UInt16(clamping: Self.headerLength + body.count).bigEndianBytes
    return bytes + [kind.rawValue] + body
  }
}

/// Cuts a TCP stream into messages. Once `next` has returned nil, it holds less than one message.
package struct BGPStream: Sendable {
  private var pending: ArraySlice<UInt8> = []

  package init() {}

  package mutating func append(_ bytes: some Sequence<UInt8>) {
    // A new array, since a slice would keep all that has been read.
    pending = (Array(pending) + bytes)[...]
  }

  /// The next message; nil until all of it is there.
  ///
  /// - Throws: The NOTIFICATION to send. Nothing can be read after that.
  package mutating func next() throws(BGPNotification) -> BGPMessage? {
    guard pending.count >= BGPMessage.headerLength else { return nil }
    var header = BGPReader(pending, truncation: .notSynchronized)
    guard try header.bytes(BGPMessage.marker.count).elementsEqual(BGPMessage.marker) else { throw .notSynchronized }
    let length = Int(try header.number(UInt16.self))
    let type: UInt8 = try header.number(UInt8.self)
    guard let kind = BGPMessage.Kind(rawValue: type) else { throw .badType(type) }
    guard kind.lengths.contains(length) else { throw .badLength(length) }
    guard pending.count >= length else { return nil }
    let message = try BGPMessage(kind, body: pending.prefix(length).dropFirst(BGPMessage.headerLength))
    pending = pending.dropFirst(length)
    return message
  }
}

extension IPAddress.Family {
  /// The address family identifier.
  var afi: UInt16 { self == .v4 ? 1 : 2 }

  /// AFI, a reserved byte and the SAFI for unicast, as capabilities and ROUTE-REFRESH name a family.
  var unicast: UInt32 { UInt32(afi) << 16 | 1 }

  static let both: [IPAddress.Family] = [.v4, .v6]

  init?(unicast: UInt32) {
    guard let family = Self.both.first(where: { $0.unicast == unicast }) else { return nil }
    self = family
  }
}
