// The matches and targets of iptables. Both of its backends pass them as the structs of linux/netfilter/xt_*.h.

import Base
import System

struct IptablesExtension {
  let name: String
  let revision: UInt8
  let data: ArraySlice<UInt8>

  var isStateful: Bool { name == "conntrack" || name == "state" }

  /// Whether a packet meets this match; nil where that cannot be told.
  func matches(_ packet: TrialPacket) -> Bool? {
    switch name {
    case "comment": true
    // The first packet is within any rate limit.
    case "limit": true
    case "pkttype": packetType(packet)
    case "addrtype" where revision == 1: addressType(packet)
    case "tcp": [ports(of: packet, inversionsAt: 11), flags(of: packet)].allHold
    case "udp": ports(of: packet, inversionsAt: 8)
    case "multiport" where revision == 1: multiport(packet)
    case "conntrack" where revision >= 2: conntrack(packet)
    case "state": packet.state.flatMap { state in data.read(UInt32.self, at: 0).map { $0 & state.rawValue != 0 } }
    default: nil
    }
  }

  /// The verdict of this target on a packet; nil if the packet goes on to the next rule.
  func verdict(on packet: TrialPacket) -> PacketFilter.Verdict? {
    switch name {
    case "REJECT": .drop
    case "NFQUEUE", "SYNPROXY": .accept
    case "LOG", "NFLOG", "TRACE", "AUDIT", "MARK", "CONNMARK", "TCPMSS", "CHECKSUM", "SET": nil
    // These change only what a trial packet leaves unknown.
    case "TOS", "DSCP", "ECN", "TTL", "HL", "CLASSIFY", "SECMARK", "CONNSECMARK", "TCPOPTSTRIP": nil
    case "CT", "NOTRACK": packet.state == nil ? nil : .change
    default: .change
    }
  }

  var isDNAT: Bool { name == "DNAT" }

  /// The destination ports that this match names, and the first of each range.
  var destinationPorts: [UInt16] {
    switch name {
    case "tcp", "udp": [number(at: 4)].compactMap(\.self)
    case "multiport" where revision == 1:
      (0..<Int(min(byte(at: 1) ?? 0, 15))).filter { $0 == 0 || byte(at: 31 + $0) == 0 }.compactMap {
        number(at: 2 + $0 * 2)
      }
    default: []
    }
  }

  /// Where a DNAT target sends a packet. Its data is `nf_nat_ipv4_multi_range_compat` in revision 0, and later
  /// `nf_nat_range` or `nf_nat_range2`.
  func destination(of packet: TrialPacket) -> Endpoint? {
    let (mapsAddress, mapsPort, shiftsPort): (UInt32, UInt32, UInt32) = (1, 2, 32)
    let (start, ports): (Int, Int) = revision == 0 ? (4, 16) : (0, 36)
    guard isDNAT, let flags = data.read(UInt32.self, at: start), flags & mapsAddress != 0,
      let address = IPAddress(bytes: data.dropFirst(start + 4).prefix(packet.family.width / 8))
    else { return nil }
    let port: UInt16 = packet.destinationPort
    guard flags & mapsPort != 0, let first = number(at: ports)?.bigEndian, let last = number(at: ports + 2)?.bigEndian
    else { return Endpoint(address: address, port: port) }
    if flags & shiftsPort != 0, let base = number(at: ports + 4)?.bigEndian {
      return Endpoint(address: address, port: first &+ port &- base)
    }
    return Endpoint(address: address, port: first <= port && port <= last ? port : first)
  }

  private func number(at offset: Int) -> UInt16? { data.read(UInt16.self, at: offset) }
  private func byte(at offset: Int) -> UInt8? { data.read(UInt8.self, at: offset) }

  /// `xt_tcp` and `xt_udp` begin with a range of source ports and one of destination ports.
  private func ports(of packet: TrialPacket, inversionsAt offset: Int) -> Bool? {
    [packet.sourcePort, packet.destinationPort].enumerated().map { (index: Int, port: UInt16) -> Bool? in
      guard let first = number(at: index * 4), let last = number(at: index * 4 + 2), let inversions = byte(at: offset)
      else { return nil }
      let isInverted: Bool = (inversions >> UInt8(index)) & 1 != 0
      return (first <= port && port <= last) != isInverted
    }.allHold
  }

  /// The rest of `xt_tcp`: an option, the mask of the flags, their value, and the inversions.
  private func flags(of packet: TrialPacket) -> Bool? {
    guard byte(at: 8) == 0, let mask = byte(at: 9), let value = byte(at: 10), let inversions = byte(at: 11) else {
      return nil
    }
    let isInverted: Bool = inversions & 4 != 0
    return (packet.tcpFlags & mask == value) != isInverted
  }

  /// `xt_multiport_v1`: the direction, a count, 15 ports, 15 marks for the starts of ranges, and the inversion.
  private func multiport(_ packet: TrialPacket) -> Bool? {
    guard let direction = byte(at: 0), let count = byte(at: 1), count <= 15, let inversion = byte(at: 47) else {
      return nil
    }
    let asked: [UInt16] = (direction == 1 ? [] : [packet.sourcePort]) + (direction == 0 ? [] : [packet.destinationPort])
    let isListed: Bool = (0..<Int(count)).contains { (index: Int) in
      let end: Int = byte(at: 32 + index) == 0 ? index : index + 1
      guard let first = number(at: 2 + index * 2), let last = number(at: 2 + end * 2) else { return false }
      return asked.contains { first <= $0 && $0 <= last }
    }
    return isListed != (inversion != 0)
  }

  /// `xt_pkttype_info`: the type and the inversion.
  private func packetType(_ packet: TrialPacket) -> Bool? {
    guard let type = packet.linkType, let asked = data.read(UInt32.self, at: 0),
      let inversion = data.read(UInt32.self, at: 4)
    else { return nil }
    return (asked == UInt32(type)) != (inversion != 0)
  }

  /// `xt_addrtype_info_v1`, of which only `--dst-type` is evaluated. A local address counts as unicast only with IPv6.
  private func addressType(_ packet: TrialPacket) -> Bool? {
    let (unicast, local, invertsDestination): (UInt16, UInt16, UInt32) = (2, 4, 2)
    guard packet.direction == .arriving, number(at: 0) == 0, let types = number(at: 2), types & unicast == 0,
      let flags = data.read(UInt32.self, at: 4), flags & ~invertsDestination == 0
    else { return nil }
    return (types & local != 0) != (flags != 0)
  }

  /// `xt_conntrack_mtinfo2` and 3, of which only `--ctstate` is evaluated.
  private func conntrack(_ packet: TrialPacket) -> Bool? {
    let (asksState, isAlias): (UInt16, UInt16) = (1, 1 << 13)
    guard let state = packet.state, let asked = number(at: 146), asked & ~isAlias == asksState,
      let inversions = number(at: 148), let states = number(at: 150)
    else { return nil }
    // `--ctstate DNAT` has a bit beside those of the real states.
    let own: UInt32 = state.rawValue | (packet.isTranslated ? 1 << 7 : 0)
    let isListed: Bool = UInt32(states) & own != 0
    return isListed != (inversions & asksState != 0)
  }
}
