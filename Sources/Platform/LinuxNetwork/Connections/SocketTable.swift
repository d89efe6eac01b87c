// The TCP sockets of some addresses, listed and destroyed by sock_diag(7). The kernel has no event for a new socket, so it is asked.

import Base
import CLinux
import CNetlink
import Connections
import Glibc
import System

/// The TCP sockets in the network namespace of the thread that made it.
package struct SocketTable: ~Copyable {
  private var socket: NetlinkSocket

  package init() throws(SystemError) {
    do throws(Errno) {
      socket = try NetlinkSocket(family: NETLINK_SOCK_DIAG)
    } catch {
      throw SystemError("open a sock_diag socket", cause: error)
    }
  }

  /// Bits of ESTABLISHED, SYN_SENT, FIN_WAIT1, FIN_WAIT2, CLOSE_WAIT, LAST_ACK and CLOSING. SYN_RECV is left out, because a flood
  /// with forged senders would fill the list.
  private static let states: UInt32 = [1, 2, 4, 5, 8, 9, 11].reduce(0) { $0 | 1 << $1 }
  /// The bit of ESTABLISHED.
  private static let established: UInt32 = 1 << 1
  /// The bit of SYN_RECV.
  private static let handshakes: UInt32 = 1 << 3
  /// `idiag_timer` of what remains of a closed socket.
  private static let timeWait: UInt8 = 3
  /// The kernel tries the conditions of a filter one by one.
  static let mostFiltered: Int = 32

  /// The number of TCP sockets in this thread's network namespace, without those in TIME_WAIT. It takes no walk of the table.
  package static var count: Int {
    ["sockstat", "sockstat6"].reduce(0) { (sum: Int, name: String) -> Int in
      let bytes: [UInt8] = (try? FileContent(path: "/proc/thread-self/net/\(name)", limit: 4_096))?.bytes ?? []
      let words: [Substring] = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
      // The line begins with "TCP: inuse 12" or "TCP6: inuse 12".
      let number: Substring? = words.drop { !$0.hasPrefix("TCP") }.dropFirst(2).first
      return sum + (number.flatMap { Int($0) } ?? 0)
    }
  }

  /// The sockets whose own address is one of these, and if asked for, those whose peer is.
  package mutating func connections(
    of addresses: Set<IPAddress>,
    withClients: Bool,
    withHandshakes: Bool = false,
    isEstablishedOnly: Bool = false
  )
    throws(SystemError)
    -> [LocalConnection]
  {
    let states: UInt32 = isEstablishedOnly ? Self.established : Self.states | (withHandshakes ? Self.handshakes : 0)
    return try list(addresses, withClients: withClients, states: states) { $0.idiag_timer != Self.timeWait }
  }

  /// Forgets the half-open connections to these addresses whose SYN-ACK had to be repeated. Their clients are told
  /// nothing, and one that is still connecting repeats its SYN.
  package mutating func dropStalledHandshakes(of addresses: Set<IPAddress>) throws(SystemError) {
    _ = destroy(try list(addresses, withClients: false, states: Self.handshakes) { $0.idiag_retrans > 0 })
  }

  private mutating func list(
    _ addresses: Set<IPAddress>,
    withClients: Bool,
    states: UInt32,
    where isWanted: (inet_diag_msg) -> Bool
  ) throws(SystemError) -> [LocalConnection] {
    let filter: [UInt8] = addresses.count <= Self.mostFiltered ? Self.filter(addresses, withClients: withClients) : []
    var found: [LocalConnection] = []
    var request = inet_diag_req()
    request.idiag_states = states
    do throws(Errno) {
      // This older request finds both families in one walk of the table. SOCK_DIAG_BY_FAMILY would take two even for
      // an IPv4 address, since the clients of a dual-stack listener have IPv6 sockets.
      _ = try socket.dump(Int(TCPDIAG_GETSOCK), payload: withUnsafeBytes(of: request) { Array($0) } + filter) {
        guard $0.payload.count >= MemoryLayout<inet_diag_msg>.size else { return nil as Never? }
        let entry: inet_diag_msg = $0.payload.withUnsafeBytes { $0.loadUnaligned(as: inet_diag_msg.self) }
        if isWanted(entry) { Self.read(entry, addresses, withClients: withClients, into: &found) }
        return nil
      }
    } catch {
      throw SystemError("list TCP sockets", cause: error)
    }
    return found
  }

  private static func read(
    _ entry: inet_diag_msg,
    _ addresses: Set<IPAddress>,
    withClients: Bool,
    into found: inout [LocalConnection]
  ) {
    let (id, isV4): (inet_diag_sockid, Bool) = (entry.id, Int32(entry.idiag_family) == AF_INET)
    let (own, peer): (IPAddress, IPAddress) = (address(id.idiag_src, isV4: isV4), address(id.idiag_dst, isV4: isV4))
    let (ownPort, peerPort): (UInt16, UInt16) = (UInt16(bigEndian: id.idiag_sport), UInt16(bigEndian: id.idiag_dport))
    let cookie = UInt64(id.idiag_cookie.1) << 32 | UInt64(id.idiag_cookie.0)
    if addresses.contains(own) {
      let flow = Flow(remote: peer, remotePort: peerPort, port: ownPort)
      found.append(LocalConnection(own, flow, kind: .service, identity: cookie, interface: id.idiag_if))
    }
    if withClients, peer != own, addresses.contains(peer) {
      let flow = Flow(remote: own, remotePort: ownPort, port: peerPort)
      found.append(LocalConnection(peer, flow, kind: .client, identity: cookie, interface: id.idiag_if))
    }
  }

  /// Destroys sockets; their owners get ECONNABORTED.
  ///
  /// - Returns: For each nil, or the cause. ENOENT and ESTALE mean that it was gone.
  package mutating func destroy(_ connections: [LocalConnection]) -> [Errno?] {
    socket.perform(count: connections.count) { (number: Int) throws(Errno) -> RouteRequest in
      let connection: LocalConnection = connections[number]
      let family: IPAddress.Family = connection.address.family
      let virtual = (Self.words(connection.address), connection.flow.port.bigEndian)
      let remote = (Self.words(connection.flow.remote(family)), connection.flow.remotePort.bigEndian)
      // The kernel finds an IPv6 socket with IPv4 addresses among those of IPv4.
      var request: inet_diag_req_v2 = Self.request(family: family == .v4 ? AF_INET : AF_INET6)
      (request.id.idiag_src, request.id.idiag_sport) = connection.kind == .client ? remote : virtual
      (request.id.idiag_dst, request.id.idiag_dport) = connection.kind == .client ? virtual : remote
      request.id.idiag_if = connection.interface
      request.id.idiag_cookie = (UInt32(truncatingIfNeeded: connection.identity), UInt32(connection.identity >> 32))
      return try RouteRequest(SOCK_DESTROY, 0, request)
    }
  }

  /// Why this kernel cannot destroy sockets; nil when it can. It is asked for one that cannot exist.
  package mutating func destructionFault() -> Errno? {
    let nowhere = IPAddress(v4: 0)
    let none = LocalConnection(nowhere, Flow(remote: nowhere, remotePort: 0, port: 0), kind: .service, identity: 0)
    return destroy([none]).compactMap(\.self).first { $0.code != ENOENT }
  }

  static func request(family: Int32) -> inet_diag_req_v2 {
    var request = inet_diag_req_v2()
    (request.sdiag_family, request.sdiag_protocol) = (UInt8(family), UInt8(IPPROTO_TCP))
    return request
  }

  private static func filter(_ addresses: Set<IPAddress>, withClients: Bool) -> [UInt8] {
    let conditions: [[UInt8]] = addresses.map { (address: IPAddress) -> [UInt8] in
      // struct inet_diag_hostcond: family, prefix length, padding, any port.
      let family = UInt8(address.family == .v4 ? AF_INET : AF_INET6)
      return [family, UInt8(address.width), 0, 0] + bytes(of: Int32(-1)) + address.bytes
    }
    return filter(anyOf: conditions, withClients: withClients)
  }

  /// A program (`struct inet_diag_bc_op`) that accepts a socket by jumping to its end, and rejects it by jumping beyond.
  static func filter(anyOf conditions: [[UInt8]], withClients: Bool) -> [UInt8] {
    func operation(_ code: Int, yes: Int, no: Int) -> [UInt8] { [UInt8(code), UInt8(yes)] + bytes(of: UInt16(no)) }
    var program: [UInt8] = operation(INET_DIAG_BC_JMP, yes: 4, no: 8)
    for condition in conditions {
      for code in withClients ? [INET_DIAG_BC_S_COND, INET_DIAG_BC_D_COND] : [INET_DIAG_BC_S_COND] {
        let test: [UInt8] = operation(code, yes: condition.count + 4, no: condition.count + 8) + condition
        program = test + operation(INET_DIAG_BC_JMP, yes: 4, no: program.count + 4) + program
      }
    }
    return attribute(INET_DIAG_REQ_BYTECODE, program)
  }

  typealias Words = (UInt32, UInt32, UInt32, UInt32)

  static func address(_ words: Words, isV4: Bool) -> IPAddress {
    if isV4 { return IPAddress(v4: UInt32(bigEndian: words.0)) }
    return IPAddress(v6: withUnsafeBytes(of: words) { UInt128(bigEndian: $0.loadUnaligned(as: UInt128.self)) }).unmapped
  }

  private static func words(_ address: IPAddress) -> Words {
    if address.family == .v4 { return (UInt32(truncatingIfNeeded: address.number).bigEndian, 0, 0, 0) }
    return withUnsafeBytes(of: address.number.bigEndian) { $0.loadUnaligned(as: Words.self) }
  }
}
