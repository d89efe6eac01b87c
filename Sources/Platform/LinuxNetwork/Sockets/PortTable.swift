// The listeners of TCP services, and their connections with byte counts. sock_diag(7) shows them to any user.

import Base
import CLinux
import CNetlink
import Glibc
import System

/// The TCP services in the network namespace of the thread that made it.
package struct PortTable: ~Copyable {
  /// A listening socket, with its owner and its accept queue.
  package struct Port: Sendable {
    package let listener: Listener
    package let user: UInt32
    /// The inode number of the cgroup in which the socket was made. Nil before Linux 5.8.
    package let cgroup: UInt64?
    /// The number of connections that wait to be accepted.
    package let waiting: UInt32
  }

  /// The service's end of a connection.
  package struct Connection: Sendable {
    package let cookie: UInt64
    package let local: Endpoint
    package let remotePort: UInt16
    package let isAccepted: Bool
    /// Whether neither side has closed.
    package let isEstablished: Bool
    /// The bytes received, less those in the receive queue.
    package let read: Int64
    /// The bytes acknowledged plus those in the send queue, and the bytes sent plus those not sent yet.
    package let written: (Int64, Int64)
  }

  /// Offsets in `struct tcp_info`, whose copy in glibc lacks these fields.
  private enum Offset {
    static let bytesAcked: Int = 120
    static let bytesReceived: Int = 128
    static let notsentBytes: Int = 144
    static let bytesSent: Int = 200
    static let bytesRetrans: Int = 208
  }

  /// The bit of LISTEN.
  private static let listening: UInt32 = 1 << 10
  /// The bits of ESTABLISHED, FIN_WAIT1, FIN_WAIT2 and CLOSE_WAIT, in which a service can still read or write.
  private static let connected: UInt32 = 0b1_0011_0010
  /// INET_DIAG_CGROUP_ID, which older headers lack.
  private static let cgroupAttribute: Int = 21

  private var socket: NetlinkSocket

  package init() throws(Errno) { socket = try NetlinkSocket(family: NETLINK_SOCK_DIAG) }

  /// Lists the listeners on a port, or on all ports for nil. The cost does not depend on the number of connections.
  package mutating func listeners(on port: UInt16?) throws(Errno) -> [Port] {
    try list(Self.listening, on: port.map { [$0] } ?? []) { (entry: inet_diag_msg, message: NetlinkMessage) -> Port? in
      guard let listener = Listener(message, port: port) else { return nil }
      let cgroup: UInt64? = Self.value(of: Self.cgroupAttribute, in: message)?.read(UInt64.self, at: 0)
      return Port(listener: listener, user: entry.idiag_uid, cgroup: cgroup, waiting: entry.idiag_rqueue)
    }
  }

  /// Lists the connections with one of these local ports. The kernel walks all sockets of the host for it.
  package mutating func connections(on ports: Set<UInt16>) throws(Errno) -> [Connection] {
    try list(Self.connected, on: ports, Self.connection).filter { ports.contains($0.local.port) }
  }

  private static func connection(_ entry: inet_diag_msg, _ message: NetlinkMessage) -> Connection? {
    guard let info = value(of: Int(INET_DIAG_INFO), in: message),
      let acknowledged = info.read(Int64.self, at: Offset.bytesAcked),
      let received = info.read(Int64.self, at: Offset.bytesReceived),
      let unsent = info.read(UInt32.self, at: Offset.notsentBytes),
      let sent = info.read(Int64.self, at: Offset.bytesSent),
      let resent = info.read(Int64.self, at: Offset.bytesRetrans)
    else { return nil }
    let id: inet_diag_sockid = entry.id
    let address: IPAddress = SocketTable.address(id.idiag_src, isV4: Int32(entry.idiag_family) == AF_INET)
    let cookie: UInt64 = UInt64(id.idiag_cookie.1) << 32 | UInt64(id.idiag_cookie.0)
    let written: (Int64, Int64) = (acknowledged + Int64(entry.idiag_wqueue), sent - resent + Int64(unsent))
    return Connection(
      cookie: cookie,
      local: Endpoint(address: address, port: UInt16(bigEndian: id.idiag_sport)),
      remotePort: UInt16(bigEndian: id.idiag_dport),
      // A socket has an inode from accept(2) until close(2).
      isAccepted: entry.idiag_inode != 0,
      isEstablished: Int(entry.idiag_state) == Int(TCP_ESTABLISHED),
      read: received - Int64(entry.idiag_rqueue),
      written: written
    )
  }

  private static func value(of type: Int, in message: NetlinkMessage) -> ArraySlice<UInt8>? {
    message.attributes(after: MemoryLayout<inet_diag_msg>.size).first { $0.type == type }?.value
  }

  /// Lists the sockets in these states. The kernel leaves out other ports, unless there are none or too many to check.
  private mutating func list<Element>(
    _ states: UInt32,
    on ports: Set<UInt16>,
    _ read: (inet_diag_msg, NetlinkMessage) -> Element?
  ) throws(Errno) -> [Element] {
    // struct inet_diag_hostcond: any family, no prefix, padding, the port.
    let conditions: [[UInt8]] = ports.map { [0, 0, 0, 0] + bytes(of: Int32($0)) }
    let isFiltered: Bool = (1...SocketTable.mostFiltered).contains(ports.count)
    let filter: [UInt8] = isFiltered ? SocketTable.filter(anyOf: conditions, withClients: false) : []
    var found: [Element] = []
    for family in [AF_INET, AF_INET6] {
      var request: inet_diag_req_v2 = SocketTable.request(family: family)
      request.idiag_states = states
      if states == Self.connected { request.idiag_ext = 1 << (Int(INET_DIAG_INFO) - 1) }
      let payload: [UInt8] = withUnsafeBytes(of: request) { Array($0) } + filter
      found += try socket.dump(Int(SOCK_DIAG_BY_FAMILY), payload: payload) { (message: NetlinkMessage) -> Element? in
        guard message.payload.count >= MemoryLayout<inet_diag_msg>.size else { return nil }
        return read(message.payload.withUnsafeBytes { $0.loadUnaligned(as: inet_diag_msg.self) }, message)
      }
    }
    return found
  }
}
