// The packets that renew a lease without a transaction, and the rules that handle them. Each table of the gate sees
// only its own protocol, so each gets its own packet, sent to `lo` by a packet socket. This is IPv4, as nft(8) lists
// it:
//
//     counter renewed { packets 4711 bytes 94220 }
//     set ticket { type mark; size 4; elements = { 0x5e1f07a3 } }
//     chain arriving { …; iif "lo" meta mark @ticket ip protocol 253 goto renewing; … }
//     chain renewing {
//       ip ttl 100 meta protocol @lease update @lease { meta protocol timeout 176ms } counter name "renewed" drop
//       ip ttl 101 meta protocol @lease update @lease { meta protocol timeout 172ms } counter name "renewed" drop
//       drop
//     }
//
// - `update` alone would add an expired element again, so the lookup before it stops a late packet. (The two are
//   adjacent steps in one softirq, not one atomic step. A lease that is ended between them survives in that one table;
//   the packet for the next table then fails, and the agent steps down.)
// - The ticket is a random packet mark, which only a privileged program can set. A renewal packet must carry it, arrive
//   on `lo`, and have the right content.
// - A packet socket bypasses the output chains, and the gate's chains run before the usual ones on the way in. So the
//   host's firewall never sees the packets, and can neither drop them nor change their marks.
// - The counter confirms the renewal. The kernel usually handles a packet before send(2) returns, but may defer it to
//   another thread.

import Base
import CLinux
import CNetlink
import Glibc

/// A packet that renews the lease in one of the gate's tables.
struct RenewalPacket {
  let table: LeaseGateTable
  let kind: LeaseKind
  /// The index of the requested timeout in `RenewalTimeouts.all`.
  let position: Int

  /// The name of the nftables counter of packets that have renewed a lease.
  static let counter: String = "renewed"
  /// All frames are padded to the length of the longest, the IPv6 frame, so that one call can send them all.
  static let frameSize: Int = 54

  /// The IPv4 protocol for experiments (RFC 3692) and IPv6's "no next header" (RFC 8200), chosen so that nothing
  /// answers a renewal packet if the gate is missing.
  private static let ipProtocol: UInt8 = 253
  private static let nextHeader: UInt8 = 59

  /// The number that selects the renewal rule, and thus the lease and its timeout. It is carried in the TTL, the hop
  /// limit or the ARP operation, and is higher than any real ARP operation.
  private var code: UInt8 { UInt8(truncatingIfNeeded: (kind == .quorum ? 200 : 100) + position) }

  /// The Ethernet frame.
  var frame: [UInt8] {
    var packet: [UInt8]
    switch table {
    case .ip:
      packet = [0x45, 0, 0, 20, 0, 0, 0, 0, code, Self.ipProtocol, 0, 0, 127, 0, 0, 1, 127, 0, 0, 1]
      let checksum: UInt16 = InternetChecksum.of(packet)
      (packet[10], packet[11]) = (UInt8(checksum >> 8), UInt8(checksum & 0xff))
    case .ip6:
      packet = [0x60, 0, 0, 0, 0, 0, Self.nextHeader, code]
      for _ in 0..<2 { packet += IPAddress(v6: 1).bytes }
    case .arp: packet = [0, 1, 0x08, 0x00, 6, 4, 0, code]
    }
    // The destination is the broadcast address, since `lo` may have been given a MAC address.
    var frame: [UInt8] = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0]
    frame += table.packetProtocol
    frame += packet
    frame += [UInt8](repeating: 0, count: Self.frameSize - frame.count)
    return frame
  }

  /// Returns the rule that sends renewal packets, and no others, to the chain `renewing`.
  static func entrance(to table: LeaseGateTable) -> [NetfilterExpression] {
    var rule: [NetfilterExpression] = .meta(NFT_META_IIF, NFT_CMP_EQ, LeaseGateChain.loopbackIndex)
    rule += [.meta(NFT_META_MARK), .lookup(LeaseGateSet.ticket.rawValue, isMember: true)]
    switch table {
    case .ip: rule += [.network(9, count: 1), .compare(NFT_CMP_EQ, [ipProtocol])]
    case .ip6: rule += [.network(6, count: 1), .compare(NFT_CMP_EQ, [nextHeader])]
    case .arp: rule += [.network(2, count: 2), .compare(NFT_CMP_EQ, LeaseGateTable.ip.packetProtocol)]
    }
    rule.append(.goTo(LeaseGateChain.renewing.name))
    return rule
  }

  /// Returns the rules of the chain `renewing`: one for each lease and timeout, and a final drop.
  static func rules(in table: LeaseGateTable, around addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    let kinds: [LeaseKind] = addresses.elected.isEmpty ? [.node] : [.node, .quorum]
    var rules: [[NetfilterExpression]] = []
    for kind in kinds {
      for (position, timeout) in (addresses.timeouts?.all ?? []).enumerated() {
        rules.append(RenewalPacket(table: table, kind: kind, position: position).rule(timeout: timeout))
      }
    }
    rules.append([.drop])
    return rules
  }

  private func rule(timeout: Duration) -> [NetfilterExpression] {
    var rule: [NetfilterExpression]
    switch table {
    case .ip: rule = [.network(8, count: 1), .compare(NFT_CMP_EQ, [code])]
    case .ip6: rule = [.network(7, count: 1), .compare(NFT_CMP_EQ, [code])]
    case .arp: rule = [.network(6, count: 2), .compare(NFT_CMP_EQ, [0, code])]
    }
    let set = LeaseGateSet(kind)
    let milliseconds = UInt64(clamping: timeout.nanoseconds / 1_000_000)
    rule += [.meta(NFT_META_PROTOCOL), .lookup(set.rawValue, isMember: true)]
    // The protocol is loaded again, because nft(8) can list a rule only if each loaded value is used once.
    rule += [.meta(NFT_META_PROTOCOL), .update(set.rawValue, milliseconds: milliseconds)]
    rule += [.namedCounter(Self.counter), .drop]
    return rule
  }
}
