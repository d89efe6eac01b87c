// TCP connections whose destination is translated (DNAT), as for a container's published port. They have no socket in this network
// namespace, only a conntrack entry.

import Base
import CLinux
import CNetlink
import Connections
import Glibc
import System

private typealias CTA = ConntrackAttribute

/// A DNAT connection.
package struct Translation: Hashable, Sendable {
  /// As the client addressed it.
  package let connection: LocalConnection
  /// The DNAT target.
  package let target: IPAddress
  /// The client as the target sees it, which source NAT may have changed.
  package let peer: IPAddress
  /// The connection with the target as its remote end, and with the port of `peer`.
  package let inner: Flow
  /// Whether the handshake is complete, and neither end has closed the connection.
  package let isEstablished: Bool

  /// Reads an `IPCTNL_MSG_CT_NEW` message; nil for any other connection, and for one that is not established.
  ///
  /// - Parameters:
  ///   - isOpening: Whether one that is not established yet counts too.
  ///   - nat: The status bit of the kind of NAT that it must have.
  init?(_ message: NetlinkMessage, isOpening: Bool = false, nat: UInt32 = Conntrack.destinationNAT) {
    let entry: NetlinkAttributes = message.attributes(after: 4)
    guard let status = entry.number(CTA.status), status & nat != 0,
      let original = entry.nested(CTA.original), let ports = original.nested(CTA.ports),
      ports.value(CTA.protocolNumber)?.first == UInt8(IPPROTO_TCP)
    else { return nil }
    let state: UInt8? = entry.nested(CTA.protocolInfo)?.nested(CTA.tcp)?.value(CTA.tcpState)?.first
    guard isOpening || Self.openStates.contains(state ?? 0), let (client, virtual) = Self.ends(of: original),
      let reply = entry.nested(CTA.reply), let (target, peer) = Self.ends(of: reply),
      let flow = Self.flow(from: client, original), let inner = Self.flow(from: target, reply)
    else { return nil }
    connection = LocalConnection(virtual, flow, kind: .translation, identity: UInt64(entry.number(CTA.id) ?? 0))
    (self.target, self.peer, self.inner) = (target, peer, inner)
    isEstablished = state == Self.openStates.lowerBound
  }

  /// ESTABLISHED, FIN_WAIT and CLOSE_WAIT of `enum tcp_conntrack`.
  private static let openStates: ClosedRange<UInt8> = 3...5

  private static func flow(from source: IPAddress, _ tuple: NetlinkAttributes) -> Flow? {
    guard let ports = tuple.nested(CTA.ports),
      let sourcePort = ports.value(CTA.sourcePort)?.read(UInt16.self, at: 0),
      let port = ports.value(CTA.destinationPort)?.read(UInt16.self, at: 0)
    else { return nil }
    return Flow(remote: source, remotePort: UInt16(bigEndian: sourcePort), port: UInt16(bigEndian: port))
  }

  static func ends(of tuple: NetlinkAttributes) -> (source: IPAddress, destination: IPAddress)? {
    guard let ends = tuple.nested(CTA.addresses),
      let source = (ends.value(CTA.sourceV4) ?? ends.value(CTA.sourceV6)).flatMap({ IPAddress(bytes: $0) }),
      let destination = (ends.value(CTA.destinationV4) ?? ends.value(CTA.destinationV6)).flatMap({
        IPAddress(bytes: $0)
      })
    else { return nil }
    return (source, destination)
  }
}

/// The conntrack table in the network namespace of the thread that made it.
package struct Conntrack: ~Copyable {
  private var socket: NetlinkSocket

  /// IPS_SRC_NAT and IPS_DST_NAT
  private static let sourceNAT: UInt32 = 1 << 4
  static let destinationNAT: UInt32 = 1 << 5

  package init() throws(SystemError) {
    do throws(Errno) {
      socket = try NetlinkSocket(family: NETLINK_NETFILTER)
    } catch {
      throw SystemError("open a conntrack socket", cause: error)
    }
  }

  /// One of the settings `net.netfilter.nf_conntrack_…`; nil without the module.
  package static func setting(_ name: String) -> Int? {
    guard let file = try? FileContent(path: "/proc/sys/net/netfilter/nf_conntrack_" + name, limit: 64) else {
      return nil
    }
    return Int(String(decoding: file.bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
  }

  /// Whether there is any entry. To ask the table instead would load the module.
  package static var isInUse: Bool { setting("count") ?? 0 > 0 }

  /// The translated connections to these addresses. The kernel visits every bucket for that, which takes milliseconds.
  package mutating func translations(of addresses: Set<IPAddress>) throws(SystemError) -> [Translation] {
    try translations(of: addresses, nat: Self.destinationNAT)
  }

  /// The connections that this host forwards to these addresses with source NAT alone, under their clients' own addresses.
  package mutating func masqueradedClients(of addresses: Set<IPAddress>) throws(SystemError) -> [LocalConnection] {
    try translations(of: addresses, nat: Self.sourceNAT).filter { $0.target == $0.connection.address }.map {
      LocalConnection($0.target, $0.connection.flow, kind: .client, identity: 0)
    }
  }

  private mutating func translations(of addresses: Set<IPAddress>, nat: UInt32) throws(SystemError) -> [Translation] {
    // A kernel before 5.15 ignores the filter.
    let wanted: [UInt8] = bytes(of: nat.bigEndian)
    let filter: [UInt8] = attribute(Int(CTA.status.rawValue), wanted) + attribute(Int(CTA.statusMask.rawValue), wanted)
    do throws(Errno) {
      return try socket.dump(Int(Self.listing), payload: [UInt8(AF_UNSPEC), 0, 0, 0] + filter) {
        Translation($0, nat: nat).flatMap { addresses.contains($0.connection.address) ? $0 : nil }
      }
    } catch {
      throw SystemError("list conntrack entries", cause: error)
    }
  }

  /// Reads the entry of a translated connection again; nil if it has ended, or a later one has taken its ports.
  package mutating func translation(of connection: LocalConnection) -> Translation? {
    do throws(Errno) {
      let question = try RouteRequest(Self.listing, 0, Self.naming(connection)[...])
      guard let answer = try socket.ask(question), let found = Translation(answer) else { return nil }
      return found.connection == connection ? found : nil
    } catch {
      return nil
    }
  }

  /// The number of established connections to these addresses that are translated.
  package mutating func countTranslations(of addresses: Set<IPAddress>) throws(SystemError) -> Int {
    try translations(of: addresses).count(where: \.isEstablished)
  }

  /// Deletes the entries of NAT connections, or of sockets.
  ///
  /// - Returns: For each nil, or the cause. ENOENT means that it was gone.
  package mutating func delete(_ connections: [LocalConnection]) -> [Errno?] {
    socket.perform(count: connections.count) { (number: Int) throws(Errno) -> RouteRequest in
      try RouteRequest(Self.deletion, 0, Self.naming(connections[number])[...])
    }
  }

  /// The TCP and UDP entries that are wanted.
  package mutating func entries(where isWanted: (ConntrackEntry) -> Bool) throws(SystemError) -> [ConntrackEntry] {
    do throws(Errno) {
      return try socket.dump(Int(Self.listing), payload: [UInt8(AF_UNSPEC), 0, 0, 0]) {
        (message: NetlinkMessage) -> ConntrackEntry? in
        guard let entry = ConntrackEntry(message), isWanted(entry) else { return nil }
        return entry
      }
    } catch {
      throw SystemError("list conntrack entries", cause: error)
    }
  }

  /// Lets these TCP connections pass whatever their sequence numbers are, like those that conntrack picks up midway.
  package mutating func loosen(_ entries: [ConntrackEntry]) throws(SystemError) {
    try change(entries, Self.update, \.loosening, as: "update conntrack entries")
  }

  package mutating func delete(_ entries: [ConntrackEntry]) throws(SystemError) {
    try change(entries, Self.deletion, \.deletion, as: "delete conntrack entries")
  }

  /// Tries all entries before it throws. One that has ended meanwhile is no failure.
  private mutating func change(
    _ entries: [ConntrackEntry],
    _ type: Int32,
    _ payload: (ConntrackEntry) -> [UInt8],
    as operation: String
  ) throws(SystemError) {
    let outcomes: [Errno?] = socket.perform(count: entries.count) { (number: Int) throws(Errno) -> RouteRequest in
      try RouteRequest(type, 0, payload(entries[number])[...])
    }
    for case let cause? in outcomes where cause.code != ENOENT { throw SystemError(operation, cause: cause) }
  }

  /// The tuple must never be missing: the kernel would flush the table.
  private static func naming(_ connection: LocalConnection) -> [UInt8] {
    let (flow, isV4): (Flow, Bool) = (connection.flow, connection.address.family == .v4)
    let ends: [UInt8] =
      (isV4 ? CTA.sourceV4 : CTA.sourceV6).field(flow.remote(connection.address.family).bytes)
      + (isV4 ? CTA.destinationV4 : CTA.destinationV6).field(connection.address.bytes)
    let ports: [UInt8] =
      CTA.protocolNumber.field([UInt8(IPPROTO_TCP)]) + CTA.sourcePort.field(bytes(of: flow.remotePort.bigEndian))
      + CTA.destinationPort.field(bytes(of: flow.port.bigEndian))
    let tuple: [UInt8] = CTA.original.nest(CTA.addresses.nest(ends) + CTA.ports.nest(ports))
    let id: [UInt8] = CTA.id.field(bytes(of: UInt32(truncatingIfNeeded: connection.identity).bigEndian))
    return [UInt8(isV4 ? AF_INET : AF_INET6), 0, 0, 0] + tuple + (connection.kind == .translation ? id : [])
  }

  /// IPCTNL_MSG_CT_NEW, which creates nothing without NLM_F_CREATE, IPCTNL_MSG_CT_GET and IPCTNL_MSG_CT_DELETE.
  private static let update: Int32 = NFNL_SUBSYS_CTNETLINK << 8
  private static let listing: Int32 = NFNL_SUBSYS_CTNETLINK << 8 | 1
  private static let deletion: Int32 = NFNL_SUBSYS_CTNETLINK << 8 | 2
}

/// Hears of new translated connections, so that the table need not be read while there are none.
package struct TranslationWatch: ~Copyable {
  private let socket: OwnedDescriptor
  private var buffer = [UInt8](repeating: 0, count: 4096)

  /// More than the socket's buffer holds.
  private static let mostEvents: Int = 1024

  package init() throws(SystemError) {
    do throws(Errno) {
      let socket = try OwnedDescriptor.socket(
        family: AF_NETLINK,
        type: Int32(SOCK_RAW.rawValue),
        protocolNumber: NETLINK_NETFILTER
      )
      Self.filter.attach(to: socket.number)
      var name = sockaddr_nl()
      (name.nl_family, name.nl_groups) = (sa_family_t(AF_NETLINK), 1 << (NFNLGRP_CONNTRACK_NEW.rawValue - 1))
      let result: Int32 = withUnsafeBytes(of: name) {
        bind(socket.number, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
      }
      guard result == 0 else { throw .current }
      self.socket = socket
    } catch {
      throw SystemError("listen to conntrack events", cause: error)
    }
  }

  /// The translated connections that began since the last call; nil when there were too many to tell.
  package mutating func news() -> [Translation]? {
    var found: [Translation]? = []
    for _ in 0..<Self.mostEvents {
      switch receiveNetlink(socket.number, into: &buffer) {
      case .success(let count):
        found? += NetlinkMessage.all(in: buffer[..<(count ?? 0)]).compactMap { Translation($0, isOpening: true) }
      case .failure(let error):
        if error.code == EAGAIN { return found }
        found = nil
      }
    }
    return nil
  }

  /// Finds the status behind both headers, and drops the event unless that says DNAT.
  private static var filter: [sock_filter] {
    func instruction(_ code: Int32, _ value: UInt32, otherwise: UInt8 = 0) -> sock_filter {
      sock_filter(code: UInt16(code), jt: 0, jf: otherwise, k: value)
    }
    return [
      instruction(BPF_LD | BPF_IMM, UInt32(NetlinkMessage.headerLength + 4)),
      instruction(BPF_LDX | BPF_IMM, CTA.status.rawValue),
      instruction(BPF_LD | BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_NLATTR)),
      instruction(BPF_MISC | BPF_TAX, 0),
      instruction(BPF_LD | BPF_W | BPF_IND, 4),
      instruction(BPF_JMP | BPF_JSET | BPF_K, Conntrack.destinationNAT, otherwise: 1),
      instruction(BPF_RET | BPF_K, .max),
      instruction(BPF_RET | BPF_K, 0),
    ]
  }
}
