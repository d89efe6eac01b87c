// One request to a service of this host, so that `baton init` writes no probe that would fail on a healthy service: the
// port may speak TLS or the PROXY protocol, the first page may be forbidden, Redis may want a password.

import Base
import Glibc
import System

/// Sends a request to a port of 127.0.0.1.
package enum ServiceTrial {
  /// How long each step may take, in milliseconds.
  private static let timeout: Int32 = 1_000

  /// The beginning of the answer; nil when there is none.
  package static func answer(to request: String, onPort port: UInt16) -> String? {
    let number: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard number >= 0 else { return nil }
    defer { close(number) }
    _ = SocketName(IPAddress(v4: 0x7f00_0001), port: port).with { connect(number, $0, $1) }
    var bytes = [UInt8](repeating: 0, count: 4096)
    // A connection that has failed shows it when it is written to.
    let isAnswered: Bool =
      isReady(number, for: POLLOUT) && send(number, request, request.utf8.count, Int32(MSG_NOSIGNAL)) > 0
      && isReady(number, for: POLLIN)
    guard isAnswered else { return nil }
    let count: Int = recv(number, &bytes, bytes.count, 0)
    return count > 0 ? String(decoding: bytes.prefix(count), as: UTF8.self) : nil
  }

  private static func isReady(_ socket: Int32, for event: Int32) -> Bool {
    var watched = pollfd(fd: socket, events: Int16(event), revents: 0)
    return poll(&watched, 1, timeout) > 0
  }
}
