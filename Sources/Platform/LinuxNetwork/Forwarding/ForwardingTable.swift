// The table by which a successor passes the packets of older connections on to the old master. This is IPv4 on the interface with
// index 2 and one hop, TARGET, as nft(8) lists it:
//
//     table netdev baton.CLUSTER/GROUP {
//       chain arriving2 {
//         type filter hook ingress device "eth0" priority -450; policy accept;
//         ether saddr COPIED accept
//         ether saddr TARGET accept
//         ether daddr OWN ip daddr @addresses4 goto sorting2v4
//         ether daddr VIRTUAL ip daddr @addresses4 fib daddr type local goto sorting2v4
//       }
//       chain sorting2v4 {
//         meta protocol != @alive accept
//         meta protocol @full accept
//         ip frag-off & 8191 != 0 meta l4proto tcp goto copying2
//         icmp type destination-unreachable @th,136,8 0x6 goto copying2
//         meta l4proto != tcp accept
//         tcp dport != 80 tcp dport != 443 accept    # only if the plan has `ports`
//         ip daddr . tcp dport @exempt4 accept
//         tcp flags syn / syn,ack add @own4 { ip saddr . tcp sport . ip daddr . tcp dport } accept
//         tcp flags syn / syn,ack add @full { meta protocol } accept
//         ip saddr . tcp sport . ip daddr . tcp dport != @own4 goto passing2
//       }
//       chain passing2 {
//         ether saddr set OWN ether daddr set TARGET counter fwd to "eth0"
//       }
//       chain copying2 {
//         ether daddr OWN ether saddr set OWN ether daddr set TARGET dup to "eth0" ether saddr set COPIED ether daddr set OWN accept
//       }
//       chain leaving2 {
//         type filter hook egress device "eth0" priority -450; policy accept;
//         goto opening
//       }
//       chain opening {
//         ip saddr @addresses4 tcp flags syn / syn,ack meta protocol @alive add @own4 { ip daddr . tcp dport . ip saddr . tcp sport }
//       }
//     }
//
// The hook lies before connection tracking and the host's firewall, which would find half a connection invalid. With br_netfilter
// those run on a bridge's ports, so the ports have an `arriving` chain too, like all inlets. A switch may flood frames for a virtual
// MAC address, and those are not this host's until it has the VIP (`fib`).
//
// Both hosts may open connections from a VIP, so this host notes its own as their SYNs leave. Without an egress hook it takes every
// SYN with ACK for its own.
//
// Both hosts get ICMP errors and later fragments, and the one that has no use for them ignores them. A fragment has no ports. An
// error has them in places that nft(8) could list but not load again as part of a key.

import Base
import CLinux
import CNetlink
import Glibc

/// An interface that the table hooks.
struct ForwardingDevice {
  let index: Int32
  /// The kernel's own name for it.
  let name: String
  /// Where frames for this host are addressed.
  let hardwareAddress: HardwareAddress
  var isBridgePort: Bool = false

  var arriving: String { "arriving\(index)" }
  var leaving: String { "leaving\(index)" }

  /// Whether a chain hangs on an interface, with which the kernel may delete it.
  static func owns(chain: String) -> Bool { chain.hasPrefix("arriving") || chain.hasPrefix("leaving") }
}

/// A link of a plan, with what the kernel says of its interface.
struct ForwardingLink {
  let plan: ForwardingPlan.Link
  let device: ForwardingDevice
  var inlets: [ForwardingDevice] = []

  /// The source that a frame has after it was copied, so that a bridge does not copy it again after its port. With this host's own
  /// address the bridge would warn of a loop.
  private static let copied: [UInt8] = [0x02, 0, 0, 0, 0xba, 0x70]

  var index: Int32 { device.index }
  var devices: [ForwardingDevice] { [device] + inlets }
  private var hardwareAddress: HardwareAddress { device.hardwareAddress }

  var passing: String { "passing\(index)" }
  var copying: String { "copying\(index)" }
  func sorting(_ family: IPAddress.Family) -> String { "sorting\(index)\(family == .v4 ? "v4" : "v6")" }

  // MARK: Rules

  /// Picks the packets for the VIPs.
  func arrivingRules(on device: ForwardingDevice) -> [[NetfilterExpression]] {
    var rules: [[NetfilterExpression]] = [[.link(6, count: 6), .compare(NFT_CMP_EQ, Self.copied), .accept]]
    if let last = plan.hops.last { rules.append(Self.has(last, at: 6) + [.accept]) }
    for destination in [device.hardwareAddress] + plan.virtualMACs {
      for family in ForwardingFamily.both {
        var rule: [NetfilterExpression] = Self.has(destination, at: 0) + family.matches
        // A VLAN tag would stay on the frame, and mean something else on the link. Such a frame is left to the VLAN's interface.
        if device.index != index { rule += [.link(12, count: 2), .compare(NFT_CMP_EQ, family.packetProtocol)] }
        rule += [family.destination(), .lookup(family.addresses, isMember: true)]
        if destination != device.hardwareAddress {
          rule += [.destinationKind(onArrival: false), .compare(NFT_CMP_EQ, bytes(of: UInt32(RTN_LOCAL)))]
        }
        rules.append(rule + [.goTo(sorting(family.family))])
      }
    }
    return Self.onEthernet(rules)
  }

  /// Tells this host's connections from older ones.
  func sortingRules(_ family: ForwardingFamily, ports: [UInt16]?, _ features: ForwardingFeatures)
    -> [[NetfilterExpression]]
  {
    // Protocol matches are repeated, because nft(8) needs them to decode the headers when listing.
    let tcp: [NetfilterExpression] = family.matches + .isTCP
    let syn: [NetfilterExpression] = tcp + ForwardingFamily.isSYN(orAnswer: !features.hasEgressHook)
    let others: [[NetfilterExpression]] = (ports ?? []).map { (port: UInt16) -> [NetfilterExpression] in
      [.transport(2, count: 2), .compare(NFT_CMP_NEQ, bytes(of: port.bigEndian))]
    }
    let isOtherPort: [[NetfilterExpression]] = [tcp] + others + [[.accept]]
    let rules: [[[NetfilterExpression]]] = [
      [[.meta(NFT_META_PROTOCOL), .lookup(ForwardingFamily.alive, isMember: false), .accept]],
      [[.meta(NFT_META_PROTOCOL), .lookup(ForwardingFamily.full, isMember: true), .accept]],
      // First, because Linux before 5.16 reads a transport header from any fragment.
      [family.matches, family.isLaterFragment, .isTCP, [.goTo(copying)]],
      [family.matches, .isTCPError(family.family), [.goTo(copying)]],
      [.meta(NFT_META_L4PROTO, NFT_CMP_NEQ, UInt8(IPPROTO_TCP)), [.accept]],
      ports == nil ? [] : isOtherPort,
      [tcp, family.port, [.lookup(family.exempt, isMember: true), .accept]],
      [syn, family.connection, [.add(family.own), .accept]],
      [syn, [.meta(NFT_META_PROTOCOL), .add(ForwardingFamily.full), .accept]],
      [tcp, family.connection, [.lookup(family.own, isMember: false), .goTo(passing)]],
    ]
    return rules.filter { !$0.isEmpty }.map { Array($0.joined()) }
  }

  /// Sends the frame to the next hop.
  var passingRules: [[NetfilterExpression]] {
    var rules: [[NetfilterExpression]] = onward
    if let first = plan.hops.first { rules.append(readdress(to: first)) }
    return Self.onEthernet(rules.map { $0 + [.counter, outlet, .forward] })
  }

  /// Sends the next hop a copy, and gives the frame its destination back.
  var copyingRules: [[NetfilterExpression]] {
    func copy(restoring destination: HardwareAddress) -> [NetfilterExpression] {
      let mark: [NetfilterExpression] = [.constant(Self.copied), .write(NFT_PAYLOAD_LL_HEADER, 6, count: 6)]
      let restore: [NetfilterExpression] = Self.write(destination, at: 0)
      return [outlet, .duplicate] + mark + restore + [.accept]
    }
    guard let first = plan.hops.first else { return [] }
    var rules: [[NetfilterExpression]] = onward.map { $0 + copy(restoring: hardwareAddress) }
    for destination in devices.map(\.hardwareAddress).uniqued() + plan.virtualMACs {
      rules.append(Self.has(destination, at: 0) + readdress(to: first) + copy(restoring: destination))
    }
    return Self.onEthernet(rules)
  }

  /// Without this condition nft(8) lists MAC addresses as plain numbers.
  private static func onEthernet(_ rules: [[NetfilterExpression]]) -> [[NetfilterExpression]] {
    let condition: [NetfilterExpression] = .meta(NFT_META_INPUT_TYPE, NFT_CMP_EQ, UInt16(ARPHRD_ETHER))
    return rules.map { condition + $0 }
  }

  /// Addresses what comes from a hop to the next one.
  private var onward: [[NetfilterExpression]] {
    zip(plan.hops, plan.hops.dropFirst()).map { Self.has($0, at: 6) + readdress(to: $1) }
  }

  /// From this host, or the switch would take the client to be here.
  private func readdress(to hop: HardwareAddress) -> [NetfilterExpression] {
    Self.write(hardwareAddress, at: 6) + Self.write(hop, at: 0)
  }

  private var outlet: NetfilterExpression { .constant(bytes(of: index)) }

  /// The destination of a frame is at 0, and its source at 6.
  private static func has(_ address: HardwareAddress, at offset: UInt32) -> [NetfilterExpression] {
    [.link(offset, count: 6), .compare(NFT_CMP_EQ, address.bytes)]
  }

  private static func write(_ address: HardwareAddress, at offset: UInt32) -> [NetfilterExpression] {
    [.constant(address.bytes), .write(NFT_PAYLOAD_LL_HEADER, offset, count: 6)]
  }
}

/// What differs between IPv4 and IPv6: the sets, their keys, and where those stand in a packet.
struct ForwardingFamily {
  let family: IPAddress.Family

  static let both: [ForwardingFamily] = [ForwardingFamily(family: .v4), ForwardingFamily(family: .v6)]

  /// The set of the protocols that are forwarded, each until its timeout.
  static let alive: String = "alive"
  /// The set of those for which a connection could not be noted.
  static let full: String = "full"
  /// The set of the VIPs.
  var addresses: String { family == .v4 ? "addresses4" : "addresses6" }
  /// The set of the ports that are not forwarded.
  var exempt: String { family == .v4 ? "exempt4" : "exempt6" }
  /// The set of this host's connections.
  var own: String { family == .v4 ? "own4" : "own6" }
  /// The chain that notes the connections that this host opens.
  static let opening: String = "opening"

  /// Notes a connection from a VIP under the key that its answers have.
  var openingRule: [NetfilterExpression] {
    var rule: [NetfilterExpression] = matches + [source(), .lookup(addresses, isMember: true)]
    rule += .isTCP
    rule += Self.isSYN(orAnswer: false)
    rule += [.meta(NFT_META_PROTOCOL), .lookup(Self.alive, isMember: true)]
    rule += reversedConnection
    return rule + [.add(own)]
  }

  // MARK: Keys

  // nft(8), `nft describe`: ipv4_addr 7, ipv6_addr 8, inet_service 13; a concatenation has six bits for each.
  var addressKey: (type: UInt32, length: UInt32) { family == .v4 ? (7, 4) : (8, 16) }
  var portKey: (type: UInt32, length: UInt32) { (addressKey.type << 6 | 13, addressKey.length + 4) }
  var connectionKey: (type: UInt32, length: UInt32) { (portKey.type << 12 | portKey.type, portKey.length * 2) }
  var packetProtocol: [UInt8] { (family == .v4 ? LeaseGateTable.ip : LeaseGateTable.ip6).packetProtocol }

  /// Each part of a key fills registers of 4 bytes.
  static func key(_ address: IPAddress, _ port: UInt16) -> [UInt8] {
    address.bytes + bytes(of: port.bigEndian) + [0, 0]
  }

  // MARK: Packets

  var matches: [NetfilterExpression] { [.meta(NFT_META_PROTOCOL), .compare(NFT_CMP_EQ, packetProtocol)] }

  /// Goes on for a fragment with an offset. In IPv6 that is in an extension header, which has to be the first.
  var isLaterFragment: [NetfilterExpression] {
    if family == .v4 { return [.network(6, count: 2), .mask([0x1f, 0xff]), .compare(NFT_CMP_NEQ, [0, 0])] }
    return [
      .network(6, count: 1), .compare(NFT_CMP_EQ, [UInt8(IPPROTO_FRAGMENT)]),
      .network(42, count: 2), .mask([0xff, 0xf8]), .compare(NFT_CMP_NEQ, [0, 0]),
    ]
  }

  /// Goes on for a SYN without ACK, or for one with ACK too.
  static func isSYN(orAnswer: Bool) -> [NetfilterExpression] {
    let (syn, ack): (UInt8, UInt8) = (0x02, 0x10)
    return [.transport(13, count: 1), .mask([orAnswer ? syn : syn | ack]), .compare(NFT_CMP_EQ, [syn])]
  }

  private func source(at offset: UInt32 = 0) -> NetfilterExpression {
    .network(family == .v4 ? 12 : 8, count: addressKey.length, register: Self.register(at: offset))
  }

  /// Loads the destination, at this offset of a key.
  func destination(at offset: UInt32 = 0) -> NetfilterExpression {
    .network(family == .v4 ? 16 : 24, count: addressKey.length, register: Self.register(at: offset))
  }

  /// Loads the destination and its port.
  var port: [NetfilterExpression] { port(at: 0) }

  /// Loads the source and its port, and then the destination and its port.
  var connection: [NetfilterExpression] { sourcePort(at: 0) + port(at: portKey.length) }

  /// Loads the key that `connection` loads from an answer to this packet.
  var reversedConnection: [NetfilterExpression] { port(at: 0) + sourcePort(at: portKey.length) }

  private func sourcePort(at offset: UInt32) -> [NetfilterExpression] {
    [source(at: offset), .transport(0, count: 2, register: Self.register(at: offset + addressKey.length))]
  }

  private func port(at offset: UInt32) -> [NetfilterExpression] {
    [destination(at: offset), .transport(2, count: 2, register: Self.register(at: offset + addressKey.length))]
  }

  private static func register(at offset: UInt32) -> nft_registers { nft_registers(NFT_REG32_00.rawValue + offset / 4) }
}
