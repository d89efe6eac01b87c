// A conntrack entry, as far as a move of a VIP can outdate it.

import Base
import CLinux
import Glibc

private typealias CTA = ConntrackAttribute

/// What conntrack knows of a TCP connection or a UDP flow.
package struct ConntrackEntry: Sendable {
  package enum Kind: Sendable {
    case udp
    /// An open connection whose segments count as invalid outside the window that this host has seen.
    case strictTCP
    case otherTCP
  }

  package let kind: Kind
  /// The end that began, and the address that it used.
  package let source: IPAddress
  package let destination: IPAddress
  /// The end that answers, and the address that it answers to. NAT makes them differ from the two above.
  package let replySource: IPAddress
  package let replyDestination: IPAddress
  package let isDestinationTranslated: Bool
  /// The start of a request about this entry. It always has a tuple, without which a deletion would flush the table.
  private let name: [UInt8]
  private let id: UInt32?

  /// IP_CT_TCP_FLAG_BE_LIBERAL
  private static let liberal: UInt8 = 0x08
  /// SYN_RECV to LAST_ACK of `enum tcp_conntrack`.
  private static let openStates: ClosedRange<UInt8> = 2...6

  /// Reads an `IPCTNL_MSG_CT_NEW` message; nil for other protocols.
  init?(_ message: NetlinkMessage) {
    let entry: NetlinkAttributes = message.attributes(after: 4)
    guard let family = message.payload.first, let tuple = entry.value(CTA.original) else { return nil }
    let original = NetlinkAttributes(bytes: tuple)
    switch original.nested(CTA.ports)?.value(CTA.protocolNumber)?.first {
    case UInt8(IPPROTO_UDP): kind = .udp
    case UInt8(IPPROTO_TCP): kind = Self.isStrict(entry) ? .strictTCP : .otherTCP
    default: return nil
    }
    guard let there = Translation.ends(of: original), let back = entry.nested(CTA.reply).flatMap(Translation.ends)
    else { return nil }
    (source, destination) = (there.source, there.destination)
    (replySource, replyDestination) = (back.source, back.destination)
    isDestinationTranslated = (entry.number(CTA.status) ?? 0) & Conntrack.destinationNAT != 0
    let zone: [UInt8] = entry.value(CTA.zone).map { CTA.zone.field(Array($0)) } ?? []
    name = [family, 0, 0, 0] + CTA.original.nest(Array(tuple)) + zone
    id = entry.number(CTA.id)
  }

  private static func isStrict(_ entry: NetlinkAttributes) -> Bool {
    guard let tcp = entry.nested(CTA.protocolInfo)?.nested(CTA.tcp),
      openStates.contains(tcp.value(CTA.tcpState)?.first ?? 0)
    else { return false }
    return [CTA.originalFlags, CTA.replyFlags].contains { (tcp.value($0)?.first ?? 0) & liberal == 0 }
  }

  /// What deletes this entry, and no later one between the same ports.
  var deletion: [UInt8] { name + (id.map { CTA.id.field(bytes(of: $0.bigEndian)) } ?? []) }

  /// What ends the check of the window in both directions.
  var loosening: [UInt8] {
    // The flags, and a mask that leaves all others as they are.
    let change: [UInt8] = [Self.liberal, Self.liberal]
    return name + CTA.protocolInfo.nest(CTA.tcp.nest(CTA.originalFlags.field(change) + CTA.replyFlags.field(change)))
  }
}
