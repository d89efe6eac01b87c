// The credentials of a Unix socket's peer.

import Glibc

/// What SO_PEERCRED gives: `struct ucred` of unix(7), which Glibc's Swift module does not bring. The kernel notes it when the
/// connection, or a pair of sockets, is made.
package struct PeerCredentials: Sendable {
  /// The process; 0 for one that cannot be seen from here, such as one in another container.
  package private(set) var process: pid_t = 0
  /// Its effective user and group.
  package private(set) var user: uid_t = .max
  package private(set) var group: gid_t = .max

  /// Asks the kernel; nil for what is no connected Unix socket.
  package init?(of socket: Int32) {
    var size = socklen_t(MemoryLayout<PeerCredentials>.size)
    guard getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &self, &size) == 0 else { return nil }
  }
}
