// The gate's rules for a draining VIP: another host answers for it, while this host finishes its TCP connections under
// its lease. The VIP is in the set `draining` instead of `held`, so the gate blocks all its traffic except:
//
//     ip daddr @draining meta l4proto tcp meta protocol @lease accept
//     ip daddr @draining icmp type destination-unreachable @th,136,8 0x6 meta protocol @lease accept
//
// To send a reply, the kernel may have to resolve a neighbour, and uses the reply's source address as the sender. The
// neighbour would conclude that the VIP is on this host again. So an ARP request is rewritten into an ARP probe, which
// has no sender address (RFC 5227, section 2.5). A neighbour solicitation without a source would be taken for duplicate
// address detection, so it gets one of the host's own addresses instead.
//
//     arp operation request arp saddr ip @draining meta protocol @lease arp saddr ip set 0.0.0.0 accept
//     ip6 saddr @draining icmpv6 type nd-neighbor-solicit meta protocol @lease \
//         ip6 saddr set oifname map @solicitors accept

import Base
import CLinux
import CNetlink
import Glibc

/// The VIPs that are draining, and the gate's rules for them.
struct GateDrain: Hashable, Sendable {
  var addresses: Set<VirtualAddress> = []
  /// Maps each interface's kernel name to a non-virtual IPv6 address, used as the source of neighbour solicitations.
  private var solicitors: [String: IPAddress] = [:]

  /// Returns the given addresses that are draining.
  func draining(of some: [VirtualAddress]) -> [VirtualAddress] {
    addresses.isEmpty ? [] : some.filter(addresses.contains)
  }

  /// Returns the given addresses that are not draining.
  func open(of some: [VirtualAddress]) -> [VirtualAddress] {
    addresses.isEmpty ? some : some.filter { !addresses.contains($0) }
  }

  /// Marks addresses as draining, and finds a source address for neighbour solicitations on their interfaces.
  ///
  /// - Parameter virtual: All VIPs, none of which may be used as that source.
  mutating func begin(_ some: [VirtualAddress], among virtual: [VirtualAddress], _ interfaces: InterfaceQuery) {
    addresses.formUnion(some)
    for interface in Set(some.filter { $0.address.family == .v6 }.map(\.interface)) {
      guard let index = try? interfaces.index(of: interface), let name = try? interfaces.name(of: index) else {
        continue
      }
      // Without a source address, the gate drops the solicitations. That rarely matters, because the neighbours of open
      // connections are usually cached.
      let source: IPAddress? = (try? Route.find(to: Self.allNodes, through: index))?.source
      solicitors[name] = virtual.contains { $0.address == source } ? nil : source
    }
  }

  /// Ends the drain of the given addresses, and returns those that were draining.
  mutating func end(_ some: [VirtualAddress]) -> [VirtualAddress] {
    let ended: [VirtualAddress] = draining(of: some)
    addresses.subtract(ended)
    return ended
  }

  /// ff02::1
  private static let allNodes = IPAddress(v6: 0xff02 << 112 | 1)

  // MARK: The map

  func createSolicitors(in gate: String, _ batch: inout NetfilterBatch) {
    let key: (type: UInt32, length: UInt32) = LeaseGateSet.solicitors.key(in: .ip6)
    let value: (type: UInt32, length: UInt32) = LeaseGateSet.guarded.key(in: .ip6)
    batch.add(NFT_MSG_NEWSET, family: LeaseGateTable.ip6.family, flags: NLM_F_CREATE) { message in
      message.put(NFTA_SET_TABLE, gate)
      message.put(NFTA_SET_NAME, LeaseGateSet.solicitors.rawValue)
      message.put(NFTA_SET_FLAGS, NFT_SET_MAP.rawValue)
      message.put(NFTA_SET_KEY_TYPE, key.type)
      message.put(NFTA_SET_KEY_LEN, key.length)
      message.put(NFTA_SET_DATA_TYPE, value.type)
      message.put(NFTA_SET_DATA_LEN, value.length)
      // This user data tells nft(8) that keys (type 0) are in host byte order (value 1). Without it, nft would list the
      // interface names backwards and could not load them again.
      message.put(NFTA_SET_USERDATA, bytes: [0, 4] + bytes(of: UInt32(1)))
      // The lower set ids belong to the two leases, the address sets and the ticket set.
      message.put(NFTA_SET_ID, UInt32(LeaseGateTable.ip6.addressSets.count + 3))
    }
    if !solicitors.isEmpty { replaceSolicitors(in: gate, &batch) }
  }

  func replaceSolicitors(in gate: String, _ batch: inout NetfilterBatch) {
    let table = NetfilterTable(name: gate, family: LeaseGateTable.ip6.family)
    let map: String = LeaseGateSet.solicitors.rawValue
    table.clear(map, &batch)
    for (interface, address) in solicitors {
      table.add([LeaseGateSet.key(ofInterface: interface)], to: map, value: address.bytes, &batch)
    }
  }

  // MARK: Rules

  /// Returns the rules that accept TCP, and ICMP errors about TCP, for draining VIPs while the lease is valid.
  static func arriving(in table: LeaseGateTable) -> [[NetfilterExpression]] {
    let destination: NetfilterExpression = table == .ip ? .network(16, count: 4) : .network(24, count: 16)
    let kinds: [[NetfilterExpression]] = [.isTCP, .isTCPError(table == .ip ? .v4 : .v6)]
    return kinds.map { (kind: [NetfilterExpression]) -> [NetfilterExpression] in
      var rule: [NetfilterExpression] = [destination, isDraining]
      rule += kind
      rule += LeaseGateChain.isAlive(.node)
      return rule + [.accept]
    }
  }

  /// The rule that lets an ARP request from a draining VIP leave, with its sender address replaced by 0.0.0.0.
  static var request: [NetfilterExpression] {
    var rule: [NetfilterExpression] = [.network(4, count: 4), .compare(NFT_CMP_EQ, [6, 4, 0, 1])]
    rule += [.network(14, count: 4), isDraining]
    rule += LeaseGateChain.isAlive(.node)
    rule += [.constant([0, 0, 0, 0]), .write(NFT_PAYLOAD_NETWORK_HEADER, 14, count: 4), .accept]
    return rule
  }

  /// The rule that lets a neighbour solicitation (RFC 4861, section 4.3) from a draining VIP leave, with one of the
  /// host's own addresses as its source.
  static var solicitation: [NetfilterExpression] {
    var rule: [NetfilterExpression] = [.network(8, count: 16), isDraining]
    rule += .meta(NFT_META_L4PROTO, NFT_CMP_EQ, UInt8(IPPROTO_ICMPV6))
    rule += [.transport(0, count: 1), .compare(NFT_CMP_EQ, [135])]
    rule += LeaseGateChain.isAlive(.node)
    rule += [.meta(NFT_META_OIFNAME), .map(LeaseGateSet.solicitors.rawValue)]
    rule += [.write(NFT_PAYLOAD_NETWORK_HEADER, 8, count: 16, correctsChecksum: true), .accept]
    return rule
  }

  private static var isDraining: NetfilterExpression { .lookup(LeaseGateSet.draining.rawValue, isMember: true) }
}
