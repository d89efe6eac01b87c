// Tells one run of a local server from the next without asking it, since a full database answers no query.
//
// The prober has neither netlink nor access to another user's descriptors, so it uses what /proc shows to everyone.

import Base
import Glibc
import Health
import NIOCore
import System

enum ListenerIdentity {
  /// Process IDs, start times and inode numbers repeat after a reboot.
  private static let bootID: String = "/proc/sys/kernel/random/boot_id"

  /// Returns a hash that identifies the server behind a new connection, or nil if it is unknown. Call it before the
  /// first request: the answer then proves that the server had not been replaced by the time of the lookup.
  static func of(_ target: Target, connectedBy channel: any Channel) -> UInt64? {
    let server: String? =
      switch target {
      case .socket: process(behind: channel)
      case .endpoint(let endpoint): sockets(at: endpoint, behind: channel)
      }
    guard let server, let boot = try? SystemFile.text(of: bootID).prefix(while: { $0 != "\n" }) else { return nil }
    return RoleEvidence.hash("\(boot) \(server)")
  }

  /// Returns the ID and start time of the process that listens on a Unix socket.
  private static func process(behind channel: any Channel) -> String? {
    guard let options = channel as? any SocketOptionProvider else { return nil }
    let credentials: EventLoopFuture<PeerCredentials> = options.unsafeGetSocketOption(
      level: NIOBSDSocket.OptionLevel(rawValue: SOL_SOCKET),
      name: NIOBSDSocket.Option(rawValue: SO_PEERCRED)
    )
    var pid: pid_t = 0
    // On the channel's own event loop, the future is already complete.
    credentials.assumeIsolated().whenSuccess { pid = $0.process }
    // With socket activation the listener is init, which outlives the server.
    guard pid > 1, let status = try? SystemFile.text(of: "/proc/\(pid)/stat"), let nameEnd = status.lastIndex(of: ")")
    else {
      return nil
    }
    // The name, which may contain spaces, is field 2, and the start time is field 22 (proc_pid_stat(5)).
    return status[nameEnd...].split(separator: " ").dropFirst(20).first.map { "process \(pid) \($0)" }
  }

  /// Returns the inode numbers of the TCP sockets that listen on an endpoint of this host.
  private static func sockets(at endpoint: Endpoint, behind channel: any Channel) -> String? {
    let wanted: IPAddress = endpoint.address.unmapped
    let source: IPAddress? = channel.localAddress?.ipAddress.flatMap { IPAddress($0) }
    guard wanted.isLoopback || source == wanted else { return nil }
    let families: [IPAddress.Family] = wanted.family == .v4 ? [.v4, .v6] : [.v6]
    for family in families {
      var inodes: [String] = []
      do throws(Errno) {
        try TCPTable.scan(family) { row in
          if serves(row, Endpoint(address: wanted, port: endpoint.port)) { inodes.append("\(row.inode)") }
          return row.isListening
        }
      } catch { return nil }
      if !inodes.isEmpty { return "sockets " + inodes.sorted().joined(separator: " ") }
    }
    return nil
  }

  /// Whether a socket listens on the endpoint's port, and is bound to its address or to all.
  static func serves(_ row: TCPTable.Row, _ wanted: Endpoint) -> Bool {
    row.isListening && row.local.port == wanted.port
      && (row.local.address.isUnspecified || row.local.address == wanted.address)
  }
}
