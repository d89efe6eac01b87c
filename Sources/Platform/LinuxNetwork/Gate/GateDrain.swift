// Addresses that drain: another host answers for them, and this one finishes its TCP connections under its lease. They stand in
// `draining` instead of `held`, so all that a closed gate stops is stopped, except for this:
//
//     ip daddr @draining meta l4proto tcp meta protocol @lease accept
//     ip daddr @draining icmp type destination-unreachable @th,136,8 0x6 meta protocol @lease accept
//
// To send an answer the kernel may have to ask for a neighbour, and does so in the name of the answer's source. The neighbour would
// take the address to be here again. So an ARP request becomes a probe, which has no sender (RFC 5227, section 2.5). Such a neighbour
// solicitation would be taken for duplicate address detection, so that gets an address of the host's own.
//
//     arp operation request arp saddr ip @draining meta protocol @lease arp saddr ip set 0.0.0.0 accept
//     ip6 saddr @draining icmpv6 type nd-neighbor-solicit meta protocol @lease ip6 saddr set oifname map @solicitors accept

import Base
import CLinux
import CNetlink
import Glibc

/// What drains behind a gate.
struct GateDrain: Hashable, Sendable {
  var addresses: Set<VirtualAddress> = []
  /// An IPv6 address of the host's own, by the kernel's name of its interface.
  private var solicitors: [String: IPAddress] = [:]

  /// Those of these addresses that drain.
  func draining(of some: [VirtualAddress]) -> [VirtualAddress] {
    addresses.isEmpty ? [] : some.filter(addresses.contains)
  }

  /// The others.
  func open(of some: [VirtualAddress]) -> [VirtualAddress] {
    addresses.isEmpty ? some : some.filter { !addresses.contains($0) }
  }

  /// - Parameter virtual: All addresses that are not the host's own.
  mutating func begin(_ some: [VirtualAddress], among virtual: [VirtualAddress], _ interfaces: InterfaceQuery) {
    addresses.formUnion(some)
    for interface in Set(some.filter { $0.address.family == .v6 }.map(\.interface)) {
      guard let index = try? interfaces.index(of: interface), let name = try? interfaces.name(of: index) else {
        continue
      }
      // Without one the solicitations are dropped. The neighbours of open connections are mostly known.
      let source: IPAddress? = (try? Route.find(to: Self.allNodes, through: index))?.source
      solicitors[name] = virtual.contains { $0.address == source } ? nil : source
    }
  }

  /// Returns those of these addresses that drained.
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
      // For nft(8), which would list the names backwards and could not load them again: keys (0) are in host order (1).
      message.put(NFTA_SET_USERDATA, bytes: [0, 4] + bytes(of: UInt32(1)))
      // After the leases, the addresses and the ticket.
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

  /// Lets TCP and its errors in.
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

  /// Lets an ARP request leave, without its sender.
  static var request: [NetfilterExpression] {
    var rule: [NetfilterExpression] = [.network(4, count: 4), .compare(NFT_CMP_EQ, [6, 4, 0, 1])]
    rule += [.network(14, count: 4), isDraining]
    rule += LeaseGateChain.isAlive(.node)
    rule += [.constant([0, 0, 0, 0]), .write(NFT_PAYLOAD_NETWORK_HEADER, 14, count: 4), .accept]
    return rule
  }

  /// Lets a neighbour solicitation (RFC 4861, section 4.3) leave, from another address.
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
