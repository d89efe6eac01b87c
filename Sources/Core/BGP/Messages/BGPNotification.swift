// NOTIFICATION (RFC 4271, section 4.5), the last message of a session.

import Base

package struct BGPNotification: Error, Hashable, Sendable, CustomStringConvertible {
  package let code: UInt8
  package let subcode: UInt8
  package var data: [UInt8] = []

  static let notSynchronized = Self(code: 1, subcode: 1)
  static func badLength(_ length: Int) -> Self {
    Self(code: 1, subcode: 2, data: [UInt8(truncatingIfNeeded: length >> 8), UInt8(truncatingIfNeeded: length)])
  }
  static func badType(_ type: UInt8) -> Self { Self(code: 1, subcode: 3, data: [type]) }
  static let malformedOpen = Self(code: 2, subcode: 0)
  static let unsupportedVersion = Self(code: 2, subcode: 1, data: [0, 4])
  static let badPeerAS = Self(code: 2, subcode: 2)
  static let badIdentifier = Self(code: 2, subcode: 3)
  static let unsupportedParameter = Self(code: 2, subcode: 4)
  static let unacceptableHoldTime = Self(code: 2, subcode: 6)
  static let unsupportedCapability = Self(code: 2, subcode: 7)
  static let holdTimerExpired = Self(code: 4, subcode: 0)

  /// A message that does not belong in this state (RFC 6608).
  static func unexpected(in state: BGPSessionStatus.State) -> Self {
    Self(code: 5, subcode: state == .openSent ? 1 : state == .openConfirm ? 2 : 3)
  }

  /// Cease, with a text for the router's log (RFC 9003). Routers of RFC 8203 take no more than 128 bytes.
  static func shutdown(_ text: String) -> Self {
    var bytes: [UInt8] = []
    for scalar in text.unicodeScalars {
      guard bytes.count + scalar.utf8.count <= 128 else { break }
      bytes += scalar.utf8
    }
    return Self(code: 6, subcode: 2, data: [UInt8(bytes.count)] + bytes)
  }

  /// The text of an administrative shutdown or reset: printable, and cut short for a line of the status.
  var text: String? {
    guard code == 6, subcode == 2 || subcode == 4, let length = data.first, length > 0, length < data.count else {
      return nil
    }
    let whole: String = printable(String(decoding: data.dropFirst().prefix(Int(length)), as: UTF8.self))
    let shown = String(String.UnicodeScalarView(whole.unicodeScalars.prefix(128)))
    return whole.unicodeScalars.count > 128 ? shown + "…" : shown
  }

  /// The name in IANA's registry, and the numbers that routers log: `bad peer AS (2/2)`.
  package var description: String {
    let names: [String] = Self.names[code] ?? ["unknown error"]
    return "\(names[names.indices.contains(Int(subcode)) ? Int(subcode) : 0]) (\(code)/\(subcode))"
  }

  /// For each code its name, and then those of its subcodes.
  private static let names: [UInt8: [String]] = [
    1: ["message header error", "connection not synchronized", "bad message length", "bad message type"],
    2: [
      "OPEN message error", "unsupported version number", "bad peer AS", "bad BGP identifier",
      "unsupported optional parameter", "authentication failure", "unacceptable hold time", "unsupported capability",
      "OPEN message error", "OPEN message error", "OPEN message error", "role mismatch",
    ],
    3: [
      "UPDATE message error", "malformed attribute list", "unrecognized well-known attribute",
      "missing well-known attribute", "attribute flags error", "attribute length error", "invalid ORIGIN",
      "AS routing loop", "invalid NEXT_HOP", "optional attribute error", "invalid network field", "malformed AS_PATH",
    ],
    4: ["hold timer expired"],
    5: ["unexpected message"],
    6: [
      "cease", "maximum number of prefixes reached", "administrative shutdown", "peer de-configured",
      "administrative reset", "connection rejected", "other configuration change", "connection collision resolution",
      "out of resources", "hard reset", "BFD down",
    ],
    7: ["ROUTE-REFRESH message error"],
    8: ["send hold timer expired"],
  ]
}
