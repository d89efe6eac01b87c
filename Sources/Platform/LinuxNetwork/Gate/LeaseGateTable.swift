// The gate's layout in nf_tables: Baton has its own table for each of IPv4, IPv6 and ARP. Traffic for a guarded address
// passes while the address is held and the lease is valid, and is dropped otherwise. No other program's chain is
// touched. This is IPv4, as nft(8) lists it:
//
//     table ip baton {
//       set guarded { type ipv4_addr; size 4; elements = { 10.0.0.5, 10.0.0.6 } }
//       set held { type ipv4_addr; size 4; elements = { 10.0.0.5 } }
//       set direct { type ipv4_addr; size 4 }
//       set lease { type ether_type; flags timeout; elements = { ip timeout 175ms expires 100ms } }
//       chain arriving {
//         type filter hook prerouting priority -450; policy accept;
//         ip daddr @held meta protocol @lease accept
//         ip daddr != @guarded accept
//         iif "lo" accept
//         ip daddr @direct fib daddr . iif type != local accept
//         ip daddr @direct meta iiftype != ether accept
//         fib daddr type local counter drop
//       }
//     }
//
// Addresses that also need a quorum lease have their own set:
//
//         ip daddr @elected meta protocol @lease meta protocol @mandate accept
//
// The lease is one set element, keyed by the protocol because that is the same for every packet in a table. Each set
// lookup and each hook costs a packet about 50 ns, so the gate has as few of both as possible.
//
// Arriving packets are filtered in `prerouting`, before connection tracking and NAT (priority −450), and not in
// `input`: packets for a published port (DNAT) never reach `input`, and connections that are already tracked must stop
// as well. Traffic that this host merely forwards to the master is not local (`fib`) and passes. `fib` consults only
// the main local table, so for a VIP inside a VRF the gate blocks only ARP and neighbour discovery.
//
// In ARP and neighbour discovery, the gate drops what leaves and not what arrives, so a closed host still hears the
// master's announcements and can reach the VIP on the master. An ARP reply names the VIP as its sender (RFC 826). The
// kernel sends a neighbour advertisement from the advertised address, so it is dropped with all ICMPv6 from that
// source. (nft 1.0 can list a rule on the target field, but cannot load it again.) A closed host's other traffic from
// the VIP may leave: it cannot be a reply, since nothing arrives.
//
// With direct return, a real server also has the VIP, on `lo`. The set `direct` lets the balancer's packets through to
// it, on backups too, while ARP and neighbour discovery stay blocked. This exception does not cover a VIP on the
// interface that the packet arrived on, which is the VIP that fails over, unless that interface is a tunnel.
//
// VIPs with a virtual MAC address have their own interfaces, identified by an interface group number, and extra rules
// if the configuration has any. These interfaces send nothing without a lease, because a single frame would make the
// switches send the VIP's traffic to this host. No other interface answers ARP for these VIPs. Router advertisements
// are dropped there, since the kernel would derive an address and a default route from them. An interface that is being
// given up has the next group number.
//
//         oifgroup 7113 drop
//         oifgroup 7112 meta protocol != @lease drop
//         iifgroup 7112 icmpv6 type nd-router-advert drop
//         arp operation reply arp saddr ip @virtual oifgroup != 7112 drop
//
// RenewalPacket.swift has the rules by which a packet renews the lease, GateDrain.swift those for addresses that drain,
// and GuardedPorts.swift those for health ports.
//
// Traffic over the loopback interface passes, since no other host sees it. Packet sockets bypass these hooks, so the
// agent must withhold its own announcements.

import Base
import CLinux
import CNetlink
import Glibc

enum LeaseGateTable: CaseIterable {
  case ip
  case ip6
  case arp

  /// The table's family, `NFPROTO_…`.
  var family: UInt8 {
    switch self {
    case .ip: UInt8(NFPROTO_IPV4)
    case .ip6: UInt8(NFPROTO_IPV6)
    case .arp: UInt8(NFPROTO_ARP)
    }
  }

  /// The EtherType (`ETH_P_…`, if_ether.h) of all packets in this table, in network order. It is the lease element's
  /// key.
  var packetProtocol: [UInt8] {
    switch self {
    case .ip: [0x08, 0x00]
    case .ip6: [0x86, 0xdd]
    case .arp: [0x08, 0x06]
    }
  }

  /// The table's sets of addresses, which excludes the two sets that hold the leases.
  var addressSets: [LeaseGateSet] {
    switch self {
    case .ip: [.guarded, .held, .elected, .draining, .direct]
    case .ip6: [.guarded, .held, .elected, .draining, .direct, .guardedLink, .heldLink, .electedLink]
    case .arp: [.guarded, .held, .elected, .draining, .virtual]
    }
  }

  /// The chains that the table always has. They are kept few, because each hook slows every packet.
  var chains: [LeaseGateChain] {
    switch self {
    case .ip: [.arriving]
    case .ip6: [.arriving, .leaving]
    case .arp: [.resolving]
    }
  }

  /// The chains that this table needs to guard the addresses.
  func chains(around addresses: GuardedAddresses) -> [LeaseGateChain] {
    let guardsOutput: Bool = addresses.virtual != nil || !addresses.ports.all.isEmpty
    let usual: [LeaseGateChain] = self == .ip && guardsOutput ? [.arriving, .leaving] : chains
    guard addresses.timeouts != nil else { return usual }
    // `renewing` comes first, because a chain must exist before a rule can jump to it.
    let renewing: [LeaseGateChain] = self == .arp ? [.renewing, .arriving] : [.renewing]
    return renewing + usual
  }

  /// Returns the distinct keys that represent these addresses in one of this table's sets.
  func keys(of addresses: [VirtualAddress], in set: LeaseGateSet) -> Set<LeaseGateKey> {
    let family: IPAddress.Family = self == .ip6 ? .v6 : .v4
    return Set(addresses.compactMap { $0.address.family == family ? set.key(of: $0).map(LeaseGateKey.init) : nil })
  }
}

/// The key of an nftables set element, as the kernel stores it.
struct LeaseGateKey: Hashable {
  let bytes: [UInt8]

  /// Hashes all bytes in one call for speed, because thousands of keys are compared between two heartbeats.
  func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
}

enum LeaseGateSet: String {
  /// All VIPs that the host may ever answer for. Link-local ones appear without their interface, so that packets for
  /// other addresses need only one lookup.
  case guarded
  /// Addresses that are open while the lease lives.
  case held
  /// Addresses that are open only while both the node lease and the quorum lease are valid.
  case elected
  /// The counterparts of `guarded`, `held` and `elected` for link-local addresses. Their keys include the interface,
  /// because the same link-local address may be used on several.
  case guardedLink = "guardedlink"
  case heldLink = "heldlink"
  case electedLink = "electedlink"
  /// Addresses that are open for TCP alone while the lease lives.
  case draining
  /// A map from interfaces to the host's own IPv6 addresses there.
  case solicitors
  /// VIPs that this host also has as a real server (direct return).
  case direct
  /// VIPs that have a virtual MAC address.
  case virtual
  /// The sets for the node lease and the quorum lease. Each holds one element with a timeout while its lease is valid.
  case lease
  case quorumLease = "mandate"
  /// The packet mark that a packet must carry to renew a lease.
  case ticket

  init(_ kind: LeaseKind) { self = kind == .node ? .lease : .quorumLease }

  /// Whether the set lists addresses that the node holds, including draining ones.
  var isHeld: Bool { self == .held || self == .heldLink || self == .draining || isElected }
  /// Whether the set's keys combine an interface name with a link-local address.
  var isOnLink: Bool { self == .guardedLink || self == .heldLink || self == .electedLink }
  /// Whether the set's addresses need a quorum lease.
  var isElected: Bool { self == .elected || self == .electedLink }

  /// Returns the set's key type and key length in bytes. The type uses nft's numbering, which the kernel only stores.
  func key(in table: LeaseGateTable) -> (type: UInt32, length: UInt32) {
    // nft(8), `nft describe`: ipv4_addr 7, ipv6_addr 8, ether_type 10, mark 19, ifname 41; a concatenation has six bits
    // for each.
    switch self {
    case .guarded, .held, .elected, .draining, .direct, .virtual: table == .ip6 ? (8, 16) : (7, 4)
    case .guardedLink, .heldLink, .electedLink: (41 << 6 | 8, 32)
    case .lease, .quorumLease: (10, 2)
    case .ticket: (19, 4)
    case .solicitors: (41, 16)
    }
  }

  /// Returns the address's key in this set; nil if the address does not belong in the set.
  fileprivate func key(of virtual: VirtualAddress) -> [UInt8]? {
    switch self {
    case .guarded: return virtual.address.bytes
    case .held, .elected, .draining, .direct, .virtual: return virtual.address.isLinkLocal ? nil : virtual.address.bytes
    case .guardedLink, .heldLink, .electedLink:
      guard virtual.address.isLinkLocal else { return nil }
      return Self.key(ofInterface: virtual.interface) + virtual.address.bytes
    case .lease, .quorumLease, .ticket, .solicitors: return nil
    }
  }

  /// Returns an interface name padded with NUL bytes to IFNAMSIZ.
  static func key(ofInterface interface: String) -> [UInt8] {
    let name: [UInt8] = Array(interface.utf8.prefix(15))
    return name + repeatElement(0, count: 16 - name.count)
  }
}

/// One of the gate's chains: where it hooks in and what it drops.
enum LeaseGateChain {
  case arriving
  case leaving
  case resolving
  case renewing

  var name: String { self == .arriving ? "arriving" : self == .renewing ? "renewing" : "leaving" }

  /// The netfilter hook number in the table's family; nil for a regular chain, which is reached only by a jump.
  var hook: UInt32? {
    switch self {
    case .renewing: nil
    // The ARP table uses this value too, since NF_ARP_IN has the same number.
    case .arriving: UInt32(NF_INET_PRE_ROUTING.rawValue)
    case .leaving: UInt32(NF_INET_LOCAL_OUT.rawValue)
    // This is NF_ARP_OUT, written as a number because its C header clashes with other headers.
    case .resolving: 1
    }
  }

  /// NF_IP_PRI_RAW_BEFORE_DEFRAG, so that the gate runs before anything that could alter or track a packet.
  static let priority: Int32 = -450

  func rules(in table: LeaseGateTable, around addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    switch self {
    case .renewing: return RenewalPacket.rules(in: table, around: addresses)
    case .arriving where table == .arp: return [RenewalPacket.entrance(to: table)]
    case .arriving:
      let direct = [Self.address(table, at: table == .ip ? 16 : 24), .lookup(.direct, isMember: true)]
      let offset: UInt32 = table == .ip ? 16 : 24
      let silent: [[NetfilterExpression]] = table == .ip6 ? Self.withoutRouters(addresses) : []
      var passing: [[NetfilterExpression]] = Self.passing(table, addresses, at: offset, interface: NFT_META_IIFNAME)
      if addresses.timeouts != nil {
        // The rule for renewal packets follows the rules that accept held VIPs, so that it does not slow their traffic.
        passing.insert(RenewalPacket.entrance(to: table), at: addresses.openings(.held, .elected).count)
      }
      if addresses.hasDrainRules { passing += GateDrain.arriving(in: table) }
      return silent + passing + [
        .meta(NFT_META_IIF, NFT_CMP_EQ, Self.loopbackIndex) + [.accept],
        direct + [.destinationKind(onArrival: true), .compare(NFT_CMP_NEQ, Self.localKind), .accept],
        direct + .meta(NFT_META_INPUT_TYPE, NFT_CMP_NEQ, UInt16(ARPHRD_ETHER)) + [.accept],
        [.destinationKind(onArrival: false), .compare(NFT_CMP_EQ, Self.localKind), .counter, .drop],
      ]
    case .leaving:
      let silent: [[NetfilterExpression]] = Self.silence(addresses) + addresses.ports.rules
      guard table == .ip6 else { return silent }
      var passing: [[NetfilterExpression]] = Self.passing(table, addresses, at: 8, interface: NFT_META_OIFNAME)
      if addresses.hasDrainRules { passing.append(GateDrain.solicitation) }
      return silent + [[.network(6, count: 1), .compare(NFT_CMP_NEQ, [UInt8(IPPROTO_ICMPV6)]), .accept]]
        + passing + [
          .meta(NFT_META_OIF, NFT_CMP_EQ, Self.loopbackIndex) + [.accept],
          // A direct-return VIP may send any ICMPv6 except neighbour advertisements. The ICMPv6 type is at offset 40.
          [
            Self.address(table, at: 8), .lookup(.direct, isMember: true), .network(40, count: 1),
            .compare(NFT_CMP_NEQ, [Self.neighborAdvertisement]), .accept,
          ],
          [.counter, .drop],
        ]
    case .resolving:
      // This matches ARP requests and replies with 6-byte hardware and 4-byte protocol addresses, and loads the
      // sender's IP address from offset 14.
      let sender: [NetfilterExpression] = [
        .network(4, count: 2), .compare(NFT_CMP_EQ, [6, 4]), .network(14, count: 4),
      ]
      var passing: [[NetfilterExpression]] = addresses.openings(.held, .elected).map { sender + Self.isOpen($0) }
      if addresses.hasDrainRules { passing.append(GateDrain.request) }
      return Self.silence(addresses) + Self.elsewhere(addresses) + passing + [
        sender + [.lookup(.guarded, isMember: true), .counter, .drop]
      ]
    }
  }

  // MARK: Virtual MAC addresses

  /// Returns the rules that drop packets leaving a virtual-MAC interface that is retired or has no valid lease.
  private static func silence(_ addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    guard let virtual = addresses.virtual else { return [] }
    let retired = GuardedAddresses.Virtual.retired(virtual.interfaceGroup)
    return [
      .meta(NFT_META_OIFGROUP, NFT_CMP_EQ, retired) + [.counter, .drop],
      .meta(NFT_META_OIFGROUP, NFT_CMP_EQ, virtual.interfaceGroup)
        + [.meta(NFT_META_PROTOCOL), .lookup(.lease, isMember: false), .counter, .drop],
    ]
  }

  /// Returns the rule that drops ARP replies for a virtual-MAC VIP from any other interface.
  private static func elsewhere(_ addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    guard let virtual = addresses.virtual else { return [] }
    let answer: [NetfilterExpression] = [
      .network(4, count: 4), .compare(NFT_CMP_EQ, [6, 4, 0, 2]), .network(14, count: 4),
      .lookup(.virtual, isMember: true),
    ]
    return [answer + .meta(NFT_META_OIFGROUP, NFT_CMP_NEQ, virtual.interfaceGroup) + [.counter, .drop]]
  }

  /// Returns the rules that drop router advertisements on virtual-MAC interfaces, including draining ones.
  private static func withoutRouters(_ addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    guard let group = addresses.virtual?.interfaceGroup else { return [] }
    let groups: [UInt32] = addresses.hasDrainRules ? [group, GuardedAddresses.Virtual.retired(group)] : [group]
    return groups.map { withoutRouters($0) }
  }

  private static func withoutRouters(_ interfaceGroup: UInt32) -> [NetfilterExpression] {
    .meta(NFT_META_IIFGROUP, NFT_CMP_EQ, interfaceGroup) + [
      .network(6, count: 1), .compare(NFT_CMP_EQ, [UInt8(IPPROTO_ICMPV6)]), .network(40, count: 1),
      .compare(NFT_CMP_EQ, [routerAdvertisement]), .counter, .drop,
    ]
  }

  /// Returns the rules that accept packets for an open VIP or an unguarded address. Open VIPs come first, because most
  /// of a master's packets are for its VIPs.
  private static func passing(
    _ table: LeaseGateTable,
    _ addresses: GuardedAddresses,
    at offset: UInt32,
    interface: nft_meta_keys
  ) -> [[NetfilterExpression]] {
    let address = address(table, at: offset)
    let rules =
      addresses.openings(.held, .elected).map { [address] + isOpen($0) }
      + [[address, .lookup(.guarded, isMember: false), .accept]]
    guard table == .ip6 else { return rules }
    // The interface name and the address go into adjacent 16-byte registers, which form the concatenated set key.
    let onLink = [.meta(interface), NetfilterExpression.network(offset, count: 16, register: NFT_REG_2)]
    return rules + addresses.openings(.heldLink, .electedLink).map { onLink + isOpen($0) } + [
      [address, .mask(linkLocal.mask), .compare(NFT_CMP_EQ, linkLocal.prefix)] + onLink
        + [.lookup(.guardedLink, isMember: false), .accept]
    ]
  }

  private static func address(_ table: LeaseGateTable, at offset: UInt32) -> NetfilterExpression {
    .network(offset, count: table == .ip ? 4 : 16)
  }

  /// Returns the expressions that accept a packet if the loaded address is in `held` and the leases that it needs are
  /// valid.
  private static func isOpen(_ held: LeaseGateSet) -> [NetfilterExpression] {
    [.lookup(held, isMember: true)] + isAlive(.node) + (held.isElected ? isAlive(.quorum) : []) + [.accept]
  }

  /// Returns the expressions that match while the given lease is valid.
  static func isAlive(_ kind: LeaseKind) -> [NetfilterExpression] {
    [.meta(NFT_META_PROTOCOL), .lookup(LeaseGateSet(kind), isMember: true)]
  }

  /// fe80::/10
  private static let linkLocal: (prefix: [UInt8], mask: [UInt8]) = (
    [0xfe, 0x80] + [UInt8](repeating: 0, count: 14), [0xff, 0xc0] + [UInt8](repeating: 0, count: 14)
  )
  /// The loopback interface has this index in every network namespace (LOOPBACK_IFINDEX).
  static let loopbackIndex: UInt32 = 1
  /// The ICMPv6 type of a router advertisement (RFC 4861, section 4.2).
  private static let routerAdvertisement: UInt8 = 134
  /// The ICMPv6 type of a neighbour advertisement (RFC 4861, section 4.4).
  private static let neighborAdvertisement: UInt8 = 136
  /// `RTN_LOCAL` as `fib` loads it.
  private static let localKind = withUnsafeBytes(of: UInt32(RTN_LOCAL)) { Array($0) }
}

extension NetfilterExpression {
  fileprivate static func lookup(_ set: LeaseGateSet, isMember: Bool) -> NetfilterExpression {
    .lookup(set.rawValue, isMember: isMember)
  }
}
