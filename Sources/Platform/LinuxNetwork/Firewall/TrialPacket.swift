// A made-up packet with which the host's firewall rules are evaluated. Rules also ask for things that are unknown until
// a real packet arrives, such as marks and rate limits, so a match has three answers: yes, no and nil.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// A packet as the packet filter would see it.
package struct TrialPacket: Sendable {
  package enum Direction: Sendable { case arriving, leaving, forwarded }

  /// The raw values are the bits that both nftables and iptables use.
  package enum ConnectionState: UInt32, Sendable {
    case invalid = 1
    case established = 2
    case new = 8
  }

  /// Bytes of a header, or a fact about the packet.
  enum Value {
    case known([UInt8])
    /// The value is unknown, except that it is none of these.
    case otherThan([[UInt8]])
  }

  package let direction: Direction
  let family: IPAddress.Family
  let transport: ServiceTraffic.Transport
  /// Nil for the address of any client.
  private(set) var source: IPAddress? = nil
  private(set) var destination: IPAddress? = nil
  let sourcePort: UInt16
  let destinationPort: UInt16
  /// Nil if it may be any.
  private(set) var state: ConnectionState? = nil
  private(set) var tcpFlags: UInt8 = 0
  /// The names of the interfaces; nil for any but the loopback interface.
  private(set) var input: String? = nil
  private(set) var output: String? = nil
  /// The nodes' addresses, which the source of a client's packet is known not to be.
  private(set) var nodes: [IPAddress] = []

  /// The interfaces that it is known not to come from, where `input` is nil.
  var otherInputs: [String] = []
  /// Whether DNAT has changed its connection.
  private(set) var isTranslated: Bool = false

  private static let ephemeralPort: UInt16 = 50_000
  private static let syn: UInt8 = 0x02
  private static let ack: UInt8 = 0x10

  /// A heartbeat may count as a reply, since both hosts send all the time between the same ports.
  package static func heartbeat(from source: IPAddress, to destination: IPAddress, port: UInt16, _ direction: Direction)
    -> Self
  {
    var packet = Self(
      direction: direction,
      family: source.family,
      transport: .udp,
      sourcePort: port,
      destinationPort: port
    )
    (packet.source, packet.destination) = (source, destination)
    return packet
  }

  /// The first packet from a client that is none of the nodes.
  package static func request(
    to address: IPAddress,
    port: UInt16,
    over transport: ServiceTraffic.Transport,
    on interface: String?,
    nodes: [IPAddress]
  ) -> Self {
    var packet = Self(
      direction: .arriving,
      family: address.family,
      transport: transport,
      sourcePort: ephemeralPort,
      destinationPort: port
    )
    (packet.destination, packet.input, packet.nodes) = (address, interface, nodes)
    (packet.state, packet.tcpFlags) = (.new, syn)
    return packet
  }

  /// A real server's first reply to a client, before IPVS rewrites its source.
  package static func reply(
    from server: IPAddress,
    port: UInt16,
    over transport: ServiceTraffic.Transport,
    interfaces: (input: String?, output: String?),
    state: ConnectionState
  ) -> Self {
    var packet = Self(
      direction: .forwarded,
      family: server.family,
      transport: transport,
      sourcePort: port,
      destinationPort: ephemeralPort
    )
    (packet.source, packet.input, packet.output) = (server, interfaces.input, interfaces.output)
    (packet.state, packet.tcpFlags) = (state, syn | ack)
    return packet
  }

  /// This request after DNAT, and the first reply to it, which may leave by another interface.
  func translated(to server: Endpoint, behind interface: String) -> [Self] {
    var request = Self(
      direction: .forwarded,
      family: family,
      transport: transport,
      sourcePort: sourcePort,
      destinationPort: server.port
    )
    (request.destination, request.input, request.output) = (server.address, input, interface)
    (request.nodes, request.otherInputs, request.state, request.tcpFlags) = (nodes, otherInputs, state, tcpFlags)
    var reply: Self = .reply(
      from: server.address,
      port: server.port,
      over: transport,
      interfaces: (interface, nil),
      state: .established
    )
    (request.isTranslated, reply.isTranslated) = (true, true)
    return [request, reply]
  }

  /// The hooks that it passes, in order.
  var hooks: [UInt32] {
    let hooks: [nf_inet_hooks] =
      switch direction {
      case .arriving: [NF_INET_PRE_ROUTING, NF_INET_LOCAL_IN]
      case .leaving: [NF_INET_LOCAL_OUT, NF_INET_POST_ROUTING]
      case .forwarded: isTranslated ? [NF_INET_FORWARD] : [NF_INET_PRE_ROUTING, NF_INET_FORWARD]
      }
    return hooks.map { UInt32($0.rawValue) }
  }

  /// `PACKET_HOST`, since it is sent to this host's MAC address; nil for a packet that leaves.
  var linkType: UInt8? { direction == .leaving ? nil : 0 }

  /// `ETH_P_…`, in network order.
  var etherType: [UInt8] { family == .v4 ? [0x08, 0x00] : [0x86, 0xdd] }

  /// `NFPROTO_…`
  var protocolFamily: UInt8 { UInt8(family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6) }

  /// `IPPROTO_…`
  var protocolNumber: UInt8 {
    switch transport {
    case .tcp: 6
    case .udp: 17
    case .sctp: 132
    }
  }

  /// Bytes of the network header; nil where nothing is known of them.
  func networkHeader(at offset: Int, count: Int) -> Value? {
    let (kind, sourceStart, destinationStart) = family == .v4 ? (9, 12, 16) : (6, 8, 24)
    if source == nil, offset == sourceStart {
      let loopback: [UInt8] = family == .v4 ? [127, 0, 0, 1] : [UInt8](repeating: 0, count: 15) + [1]
      if count == loopback.count { return .otherThan([loopback] + nodes.map { Array($0.bytes) }) }
      return family == .v4 && count == 1 ? .otherThan([[127]]) : nil
    }
    var header: [Int: UInt8] = [kind: protocolNumber]
    for (start, address) in [(sourceStart, source), (destinationStart, destination)] {
      guard let address else { continue }
      for (index, byte) in address.bytes.enumerated() { header[start + index] = byte }
    }
    return Self.slice(header, at: offset, count: count)
  }

  /// Bytes of the transport header; nil where nothing is known of them.
  func transportHeader(at offset: Int, count: Int) -> Value? {
    let ports: [UInt8] = [sourcePort, destinationPort].flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] }
    var header: [Int: UInt8] = Dictionary(uniqueKeysWithValues: zip(0..., ports))
    if transport == .tcp { header[13] = tcpFlags }
    return Self.slice(header, at: offset, count: count)
  }

  /// An interface's name, padded to IFNAMSIZ.
  static func name(of interface: String?, otherThan others: [String] = []) -> Value {
    let padded = { (name: String) -> [UInt8] in Array((Array(name.utf8) + [UInt8](repeating: 0, count: 16)).prefix(16))
    }
    if let interface { return .known(padded(interface)) }
    // iptables compares only up to the terminating zero.
    return .otherThan(
      (["lo"] + others).flatMap { (name: String) -> [[UInt8]] in [padded(name), Array(name.utf8) + [0]] }
    )
  }

  private static func slice(_ header: [Int: UInt8], at offset: Int, count: Int) -> Value? {
    let bytes: [UInt8] = (offset..<offset + max(count, 0)).compactMap { header[$0] }
    return bytes.count == count ? .known(bytes) : nil
  }
}

extension TrialPacket.Value {
  /// Whether it begins with these bytes; nil where that cannot be told.
  func equals(_ operand: [UInt8]) -> Bool? {
    switch self {
    case .known(let bytes): bytes.count < operand.count ? nil : bytes.starts(with: operand)
    case .otherThan(let excluded): excluded.contains(operand) ? false : nil
    }
  }
}
