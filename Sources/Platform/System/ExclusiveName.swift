// A name that one process of a network namespace can have at a time: the address of a Unix socket that is in no file system
// (unix(7), "abstract"). The kernel takes it back when the process ends, however that happens, so nothing is left over.

import CLinux
import Glibc

/// A name that this process has to itself in a network namespace, for as long as this value lives.
package struct ExclusiveName: ~Copyable, Sendable {
  private let socket: OwnedDescriptor

  /// Takes the name in the network namespace of the calling thread.
  ///
  /// - Throws: EADDRINUSE when the name is taken.
  package init(_ name: String) throws(Errno) {
    let socket = try Self.newSocket()
    let number = socket.number
    // Listen, so that other processes can identify the holder. Nothing is accepted, so each query uses up a backlog
    // slot.
    if Self.withAddress(name, { bind(number, $0, $1) }) != 0 || listen(number, 100) != 0 { throw .current }
    self.socket = socket
  }

  /// The process that holds a name, trusted or not; nil when the name is free.
  ///
  /// - Returns: 0 for a process that cannot be told, such as one in another container, or one that was asked for a hundred times.
  package static func holder(of name: String) -> pid_t? { holder(of: name) { _ in true } }

  /// The same, unless any user could be that process. It counts if it is root's or this user's, or may change the network anyway, as a
  /// service may that has none of root's other rights.
  package static func trustedHolder(of name: String) -> pid_t? {
    holder(of: name) { [0, geteuid()].contains($0.user) || RunningProcess.mayChangeNetwork($0.process) }
  }

  private static func holder(of name: String, if isTrusted: (PeerCredentials) -> Bool) -> pid_t? {
    guard let socket = try? newSocket() else { return 0 }
    guard withAddress(name, { connect(socket.number, $0, $1) }) == 0 else { return errno == ECONNREFUSED ? nil : 0 }
    guard let process = PeerCredentials(of: socket.number) else { return 0 }
    return isTrusted(process) ? process.process : nil
  }

  private static func newSocket() throws(Errno) -> OwnedDescriptor {
    try OwnedDescriptor.socket(family: AF_UNIX, type: Int32(SOCK_STREAM.rawValue), protocolNumber: 0)
  }

  private static func withAddress(_ name: String, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let bytes = [0] + Array(name.utf8)
    let length = withUnsafeMutableBytes(of: &address.sun_path) { path in
      let length = min(bytes.count, path.count)
      path.copyBytes(from: bytes.prefix(length))
      return length
    }
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        body($0, socklen_t(MemoryLayout<sa_family_t>.size + length))
      }
    }
  }
}
