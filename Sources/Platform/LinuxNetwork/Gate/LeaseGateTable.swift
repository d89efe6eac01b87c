// The gate as nf_tables sees it: a table of Baton's own for each of IPv4, IPv6 and ARP. Traffic for a guarded address
// passes while the address is held and the lease lives, and is dropped otherwise; no other program's chain is touched.
// This is IPv4, as nft(8) lists it:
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
// The lease is one element, and the one key that every packet of a table has is its protocol. Each look into a set costs
// a packet some 50 ns and each hook as much again, so there are as few of both as can be.
//
// Arriving packets are caught in `prerouting`, before connection tracking and NAT (priority −450), not in `input`: a
// published port (DNAT) leaves the path to `input` before it gets there, and connections that are tracked already must
// stop as well. Traffic that this host merely forwards to the holder is not local (`fib`) and passes. `fib` looks into
// the main local table: a virtual address inside a VRF is closed by what is not resolved alone.
//
// In ARP and neighbour discovery it is the answers that are stopped, not the questions, so a closed host still hears
// the announcements of the holder and its own packets find their way to it. An ARP answer names the address as its
// sender (RFC 826); the kernel sends a neighbour advertisement for an address of its own from that address, so it is
// caught with all ICMPv6 that leaves from there. (A rule on the target field would be one that nft 1.0 lists but cannot
// load again.) Other traffic that a closed host sends from the address is no answer, since nothing arrives, and may
// leave.
//
// A real server behind a balancer that lets it answer directly has the virtual address as well, on `lo`. There `direct` lets
// packets through that the balancer sends it, on backups too; ARP and neighbour discovery stay closed. An address on the
// interface that a packet came in by is the one that moves, and is not meant, unless that is a tunnel.
//
// Addresses with a virtual MAC address are on interfaces of their own, which a group number tells from others. There are rules for
// these interfaces where a configuration has any. None of them sends anything without a lease: a single frame would have the
// switches send the next ones here. No other interface answers ARP for these addresses. And router advertisements end there,
// from which the kernel would make an address and a default route. An interface that is given up has the next number.
//
//         oifgroup 7113 drop
//         oifgroup 7112 meta protocol != @lease drop
//         iifgroup 7112 icmpv6 type nd-router-advert drop
//         arp operation reply arp saddr ip @virtual oifgroup != 7112 drop
//
// RenewalPacket.swift has the rules by which a packet renews the lease, GateDrain.swift those for addresses that drain, and
// GuardedPorts.swift those for health ports.
//
// Traffic over the loopback interface passes: no other host sees it. Packet sockets pass too, they lie below these
// hooks: the agent must withhold its own announcements.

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

  /// The protocol of every packet that comes here, `ETH_P_…` (if_ether.h), in network order: the key of the lease.
  var packetProtocol: [UInt8] {
    switch self {
    case .ip: [0x08, 0x00]
    case .ip6: [0x86, 0xdd]
    case .arp: [0x08, 0x06]
    }
  }

  /// The sets of addresses. The leases are two more.
  var addressSets: [LeaseGateSet] {
    switch self {
    case .ip: [.guarded, .held, .elected, .draining, .direct]
    case .ip6: [.guarded, .held, .elected, .draining, .direct, .guardedLink, .heldLink, .electedLink]
    case .arp: [.guarded, .held, .elected, .draining, .virtual]
    }
  }

  /// The chains that the table always has. Each costs every packet something.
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
    // A chain must be there before a rule leads to it.
    let renewing: [LeaseGateChain] = self == .arp ? [.renewing, .arriving] : [.renewing]
    return renewing + usual
  }

  /// What stands in a set of this table for these addresses, each once.
  func keys(of addresses: [VirtualAddress], in set: LeaseGateSet) -> Set<LeaseGateKey> {
    let family: IPAddress.Family = self == .ip6 ? .v6 : .v4
    return Set(addresses.compactMap { $0.address.family == family ? set.key(of: $0).map(LeaseGateKey.init) : nil })
  }
}

/// An element of a set, as the kernel has it.
struct LeaseGateKey: Hashable {
  let bytes: [UInt8]

  /// In one piece: thousands are compared between two heartbeats.
  func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
}

enum LeaseGateSet: String {
  /// All virtual addresses that the host may ever answer for. Of link-local ones the address without its interface, so
  /// that packets for others need but one look.
  case guarded
  /// Addresses that are open while the lease lives.
  case held
  /// Addresses that are open while the quorum lease lives as well.
  case elected
  /// The same for link-local addresses, which may be used on several interfaces and count together with one.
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
  /// The leases: one timed element each, or none.
  case lease
  case quorumLease = "mandate"
  /// The mark that a packet needs to renew them.
  case ticket

  init(_ kind: LeaseKind) { self = kind == .node ? .lease : .quorumLease }

  /// Whether its elements are addresses that are open.
  var isHeld: Bool { self == .held || self == .heldLink || self == .draining || isElected }
  /// Whether they count together with an interface.
  var isOnLink: Bool { self == .guardedLink || self == .heldLink || self == .electedLink }
  /// Whether these need a quorum lease.
  var isElected: Bool { self == .elected || self == .electedLink }

  /// The type of the set's keys in a table, in nft's numbering of types, which the kernel only keeps, and their length in
  /// bytes.
  func key(in table: LeaseGateTable) -> (type: UInt32, length: UInt32) {
    // nft(8), `nft describe`: ipv4_addr 7, ipv6_addr 8, ether_type 10, mark 19, ifname 41; a concatenation has six bits for each.
    switch self {
    case .guarded, .held, .elected, .draining, .direct, .virtual: table == .ip6 ? (8, 16) : (7, 4)
    case .guardedLink, .heldLink, .electedLink: (41 << 6 | 8, 32)
    case .lease, .quorumLease: (10, 2)
    case .ticket: (19, 4)
    case .solicitors: (41, 16)
    }
  }

  /// An address as an element; nil where it does not belong in this set.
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

  /// A name in IFNAMSIZ bytes, with its closing zero.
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

  /// The number of the hook in the table's family; nil for a chain that rules lead to.
  var hook: UInt32? {
    switch self {
    case .renewing: nil
    // NF_ARP_IN has the same number.
    case .arriving: UInt32(NF_INET_PRE_ROUTING.rawValue)
    case .leaving: UInt32(NF_INET_LOCAL_OUT.rawValue)
    // NF_ARP_OUT, whose header clashes with others.
    case .resolving: 1
    }
  }

  /// Before all that could change a packet or remember it: NF_IP_PRI_RAW_BEFORE_DEFRAG.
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
        // Behind what is open, so that the traffic of the virtual addresses does not pay for it.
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
          // All but neighbour advertisements; the type is the first byte behind the header.
          [
            Self.address(table, at: 8), .lookup(.direct, isMember: true), .network(40, count: 1),
            .compare(NFT_CMP_NEQ, [Self.neighborAdvertisement]), .accept,
          ],
          [.counter, .drop],
        ]
    case .resolving:
      // Answers or not. Hardware addresses of 6 bytes, protocol addresses of 4; the sender's is at 14 then.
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

  /// Lets nothing leave from a virtual MAC address without a lease.
  private static func silence(_ addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    guard let virtual = addresses.virtual else { return [] }
    let retired = GuardedAddresses.Virtual.retired(virtual.interfaceGroup)
    return [
      .meta(NFT_META_OIFGROUP, NFT_CMP_EQ, retired) + [.counter, .drop],
      .meta(NFT_META_OIFGROUP, NFT_CMP_EQ, virtual.interfaceGroup)
        + [.meta(NFT_META_PROTOCOL), .lookup(.lease, isMember: false), .counter, .drop],
    ]
  }

  /// Lets no other interface answer for an address that has a virtual MAC address.
  private static func elsewhere(_ addresses: GuardedAddresses) -> [[NetfilterExpression]] {
    guard let virtual = addresses.virtual else { return [] }
    let answer: [NetfilterExpression] = [
      .network(4, count: 4), .compare(NFT_CMP_EQ, [6, 4, 0, 2]), .network(14, count: 4),
      .lookup(.virtual, isMember: true),
    ]
    return [answer + .meta(NFT_META_OIFGROUP, NFT_CMP_NEQ, virtual.interfaceGroup) + [.counter, .drop]]
  }

  /// Lets no router advertisement in, also while an interface drains.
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

  /// Lets pass what concerns an open address, or no guarded one. In this order, because most packets of a host that serves
  /// are for its virtual addresses.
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
    // Side by side in two registers of 16 bytes.
    let onLink = [.meta(interface), NetfilterExpression.network(offset, count: 16, register: NFT_REG_2)]
    return rules + addresses.openings(.heldLink, .electedLink).map { onLink + isOpen($0) } + [
      [address, .mask(linkLocal.mask), .compare(NFT_CMP_EQ, linkLocal.prefix)] + onLink
        + [.lookup(.guardedLink, isMember: false), .accept]
    ]
  }

  private static func address(_ table: LeaseGateTable, at offset: UInt32) -> NetfilterExpression {
    .network(offset, count: table == .ip ? 4 : 16)
  }

  /// Lets the packet pass if what was loaded is held, and the lease lives, and the quorum lease where one is needed.
  private static func isOpen(_ held: LeaseGateSet) -> [NetfilterExpression] {
    [.lookup(held, isMember: true)] + isAlive(.node) + (held.isElected ? isAlive(.quorum) : []) + [.accept]
  }

  /// Goes on while a lease lives.
  static func isAlive(_ kind: LeaseKind) -> [NetfilterExpression] {
    [.meta(NFT_META_PROTOCOL), .lookup(LeaseGateSet(kind), isMember: true)]
  }

  /// fe80::/10
  private static let linkLocal: (prefix: [UInt8], mask: [UInt8]) = (
    [0xfe, 0x80] + [UInt8](repeating: 0, count: 14), [0xff, 0xc0] + [UInt8](repeating: 0, count: 14)
  )
  /// The loopback interface has this index in every network namespace (LOOPBACK_IFINDEX).
  static let loopbackIndex: UInt32 = 1
  /// RFC 4861, section 4.2.
  private static let routerAdvertisement: UInt8 = 134
  /// RFC 4861, section 4.4.
  private static let neighborAdvertisement: UInt8 = 136
  /// `RTN_LOCAL` as `fib` loads it.
  private static let localKind = withUnsafeBytes(of: UInt32(RTN_LOCAL)) { Array($0) }
}

extension NetfilterExpression {
  fileprivate static func lookup(_ set: LeaseGateSet, isMember: Bool) -> NetfilterExpression {
    .lookup(set.rawValue, isMember: isMember)
  }
}
