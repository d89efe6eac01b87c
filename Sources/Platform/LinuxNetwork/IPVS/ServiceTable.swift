// The kernel's table of virtual services, over one socket. It speaks generic netlink, whose header has no more than a command and a
// version, so `NetlinkSocket` is all it takes, and no further library.

import Balancing
import Base
import CNetlink
import Glibc
import System

/// The virtual services of a network namespace.
struct ServiceTable: ~Copyable, Sendable, ReviewedTable {
  private var socket: NetlinkSocket
  /// The number by which the kernel knows IPVS; 0 before it was asked.
  private var family: Int32 = 0

  /// Opens the table of the calling thread's network namespace.
  init() throws(Errno) { socket = try NetlinkSocket(family: NETLINK_GENERIC) }

  /// Asks the kernel by which number it knows IPVS. That may be another one after the module was loaded again. The kernel loads it
  /// for this question, where it can.
  ///
  /// - Throws: EOPNOTSUPP when there is no IPVS.
  private mutating func findFamily() throws(Errno) {
    let request = try RouteRequest(
      GENL_ID_CTRL,
      0,
      ([UInt8(CTRL_CMD_GETFAMILY), 1, 0, 0] + attribute(CTRL_ATTR_FAMILY_NAME, Array(IPVS_GENL_NAME.utf8) + [0]))[...]
    )
    let answer: NetlinkMessage?
    do throws(Errno) {
      answer = try socket.ask(request)
    } catch {
      guard error.code == ENOENT else { throw error }
      throw Errno(code: EOPNOTSUPP, detail: Self.wayOut)
    }
    let attributes = answer?.attributes(after: MemoryLayout<genlmsghdr>.size)
    guard let number = attributes?.first(where: { $0.type == CTRL_ATTR_FAMILY_ID })?.value.read(UInt16.self, at: 0)
    else { throw Errno(code: EPROTO) }
    family = Int32(number)
  }

  private static let wayOut =
    "the kernel has not loaded IPVS; run `modprobe ip_vs`, and write `ip_vs` into /etc/modules-load.d/ip_vs.conf for the next boot"

  /// Has changes carried out, many in one send.
  ///
  /// - Returns: For each nil when it was, else the cause.
  mutating func perform(_ changes: [ServiceChange]) -> [Errno?] {
    guard !changes.isEmpty else { return [] }
    do throws(Errno) {
      try findFamily()
      let family = family
      return socket.perform(count: changes.count) { number throws(Errno) in
        try ServiceRequest.make(changes[number], family: family)
      }
    } catch {
      return changes.map { _ in error }
    }
  }

  /// Every service, still without its servers.
  mutating func services() throws(Errno) -> [ServiceMessage] {
    try findFamily()
    return try dump(IPVS_CMD_GET_SERVICE) { ServiceMessage($0) }
  }

  /// The servers of a service that was found among `services`; none when there is no such service any more.
  mutating func servers(of traffic: ServiceTraffic) throws(Errno) -> [ServerMessage] {
    let service = attribute(IPVS_CMD_ATTR_SERVICE, ServiceRequest.identity(traffic))
    return try dump(IPVS_CMD_GET_DEST, service) { ServerMessage($0, of: traffic.family) }
  }

  mutating func installedServices() throws(Errno) -> [InstalledService] { try services().map(\.installed) }

  mutating func installedServers(of services: [ServiceTraffic]) throws(Errno) -> [[RealServer]] {
    try findFamily()
    var found: [[RealServer]] = []
    for traffic in services { found.append(try servers(of: traffic).map(\.server)) }
    return found
  }

  private mutating func dump<Element>(
    _ command: Int,
    _ attributes: [UInt8] = [],
    _ read: (NetlinkMessage) -> Element?
  ) throws(Errno) -> [Element] {
    try socket.dump(Int(family), payload: ServiceRequest.header(command) + attributes, read)
  }

  // MARK: Sync daemon

  /// The daemons that run, at most one in each role.
  mutating func daemons() throws(Errno) -> [SyncDaemon] {
    try findFamily()
    return try dump(IPVS_CMD_GET_DAEMON) { SyncDaemon($0) }
  }

  mutating func start(_ daemon: SyncDaemon) throws(Errno) { try carryOut(daemon.request(IPVS_CMD_NEW_DAEMON)) }

  mutating func stop(_ daemon: SyncDaemon) throws(Errno) { try carryOut(daemon.request(IPVS_CMD_DEL_DAEMON)) }

  private mutating func carryOut(_ payload: [UInt8]) throws(Errno) {
    try socket.carryOut(RouteRequest(family, 0, payload[...]))
  }
}
