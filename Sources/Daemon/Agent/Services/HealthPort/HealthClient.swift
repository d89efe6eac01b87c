// One connection to a health port. Whatever the client sends is a request: the kernel discards it, so none of its bytes
// reach the process that has the key.

import Base
import Glibc
import System

/// An accepted connection, which is closed with this value. Used on the responder's thread only.
final class HealthClient {
  let port: UInt16
  /// When the connection is closed at the latest.
  let deadline: Instant
  private let socket: OwnedDescriptor
  private var isAnswered: Bool = false
  private var discarded: Int = 0

  var descriptor: Int32 { socket.number }

  private static let timeout: Duration = .seconds(5)
  private static let longestRequest: Int = 16 << 10
  /// The HTTP response. It has no body, so it suits both GET and HEAD.
  private static let answer: [UInt8] = Array("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".utf8)

  /// Accepts the next pending connection.
  init(from listener: HealthSocket, at now: Instant) throws(Errno) {
    let number: Int32 = accept(listener.descriptor, nil, nil)
    guard number >= 0 else { throw .current }
    _ = fcntl(number, F_SETFD, FD_CLOEXEC)
    socket = OwnedDescriptor(owning: number)
    port = listener.port
    deadline = now + Self.timeout
  }

  /// Discards the received bytes and sends the response. Returns whether to keep the connection open, since closing it
  /// before the client does would reset it if more of the request follows.
  func serve() -> Bool {
    let count: Int = recv(descriptor, nil, Self.longestRequest, Int32(MSG_TRUNC | MSG_DONTWAIT))
    guard count > 0 else { return count < 0 && errno == EAGAIN }
    discarded += count
    answer()
    return discarded < Self.longestRequest
  }

  /// Sends the answer, once.
  func answer() {
    guard !isAnswered else { return }
    isAnswered = true
    _ = send(descriptor, Self.answer, Self.answer.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
    shutdown(descriptor, Int32(SHUT_WR))
  }

  /// Makes `close` send a reset, so that the kernel does not keep retransmitting a response that is no longer true.
  func abort() {
    var option = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
  }
}
