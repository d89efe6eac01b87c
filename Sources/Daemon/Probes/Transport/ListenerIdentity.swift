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
  /// TCP_LISTEN, as /proc/net/tcp prints it.
  private static let listening: Substring = "0A"

  /// Returns a hash that identifies the server behind a new connection, or nil if it is unknown. Call it before the
  /// first request: the answer then proves that the server had not been replaced by the time of the lookup.
  static func of(_ target: Target, connectedBy channel: any Channel) -> UInt64? {
    let server: String? =
      switch target {
      case .socket: process(behind: channel)
      case .endpoint(let endpoint): sockets(at: endpoint, behind: channel)
      }
    guard let server, let boot = lines(of: bootID)?.first else { return nil }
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
    guard pid > 1, let status = lines(of: "/proc/\(pid)/stat")?.last, let nameEnd = status.lastIndex(of: ")") else {
      return nil
    }
    // The name, which may contain spaces, is field 2, and the start time is field 22 (proc_pid_stat(5)).
    return fields(of: status[nameEnd...]).dropFirst(20).first.map { "process \(pid) \($0)" }
  }

  /// Returns the inode numbers of the TCP sockets that listen on an endpoint of this host.
  private static func sockets(at endpoint: Endpoint, behind channel: any Channel) -> String? {
    let wanted: IPAddress = endpoint.address.unmapped
    let source: IPAddress? = channel.localAddress?.ipAddress.flatMap { IPAddress($0) }
    guard wanted.isLoopback || source == wanted else { return nil }
    for table in wanted.family == .v4 ? ["tcp", "tcp6"] : ["tcp6"] {
      // Listeners come first, so the host's connections are not read.
      let rows: [String]? = lines(of: "/proc/thread-self/net/\(table)") { line in
        let state: Substring? = fields(of: line[...]).dropFirst(3).first
        return state == "st" || state == listening
      }
      guard let rows else { return nil }
      let inodes: [Substring] = rows.compactMap { inode(in: $0, serving: wanted, port: endpoint.port) }
      if !inodes.isEmpty { return "sockets " + inodes.sorted().joined(separator: " ") }
    }
    return nil
  }

  /// Returns the inode number in a row of /proc/net/tcp or tcp6, if that socket is bound to the address or to all.
  static func inode(in row: String, serving wanted: IPAddress, port: UInt16) -> Substring? {
    let columns: [Substring] = fields(of: row[...])
    guard columns.count > 9, let colon = columns[1].firstIndex(of: ":"),
      UInt16(columns[1][colon...].dropFirst(), radix: 16) == port
    else { return nil }
    // The address is printed as 32-bit words in the host's byte order.
    let digits: Substring = columns[1][..<colon]
    var bytes: [UInt8] = []
    for offset in stride(from: 0, to: digits.count, by: 8) {
      guard let word = UInt32(digits.dropFirst(offset).prefix(8), radix: 16) else { return nil }
      bytes += withUnsafeBytes(of: word) { Array($0) }
    }
    guard let bound = IPAddress(bytes: bytes)?.unmapped, bound.isUnspecified || bound == wanted else { return nil }
    return columns[9]
  }

  private static func fields(of line: Substring) -> [Substring] { line.split { $0 == " " } }

  /// Returns the lines of a file in /proc before the first that is not wanted, or nil if it cannot be read.
  private static func lines(of path: String, while isWanted: (String) -> Bool = { _ in true }) -> [String]? {
    let descriptor: Int32 = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    // The buffer is small, because the kernel walks its table of connections until it has filled it.
    var buffer = [UInt8](repeating: 0, count: 256)
    var pending: [UInt8] = []
    var found: [String] = []
    while true {
      let count: Int = read(descriptor, &buffer, buffer.count)
      guard count > 0 else { return count == 0 ? found : nil }
      pending += buffer[..<count]
      while let end = pending.firstIndex(of: UInt8(ascii: "\n")) {
        let line = String(decoding: pending[..<end], as: UTF8.self)
        guard isWanted(line) else { return found }
        found.append(line)
        pending.removeFirst(end + 1)
      }
    }
  }
}
