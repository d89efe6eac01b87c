// A connection between the helper and a client. It carries a request and an answer with descriptors. While a program
// runs, it also carries signals to the program, and its wait status back.

import CLinux
import Glibc

extension Errno {
  /// The answer that a program was not started for a shortage, so that it is safe to ask again.
  package static func notStarted(_ cause: String) -> Errno { Errno(code: ENOMEM, detail: cause) }

  /// Whether this is such an answer.
  package var isNotStarted: Bool { code == ENOMEM }
}

/// Either end of a connection. Messages arrive whole (SOCK_SEQPACKET, unix(7)).
package final class HelperConnection: Sendable {
  /// Readable when a message has come, or the other end is gone.
  package var number: Int32 { socket.number }
  private let socket: OwnedDescriptor
  /// This exceeds the kernel's default limit for one message.
  private static let largestMessage = 256 << 10

  package init(owning number: Int32) { socket = OwnedDescriptor(owning: number) }

  /// Connects to a helper that listens.
  ///
  /// - Parameter seconds: The longest wait for the connection, and for each message.
  package convenience init(to path: String, seconds: Int = 5) throws(SystemError) {
    let number = try OwnedDescriptor.socket(
      to: "ask the helper",
      family: AF_UNIX,
      type: Int32(SOCK_SEQPACKET.rawValue),
      isBlocking: true
    )
    .release()
    self.init(owning: number)
    guard let name = SocketName(path: path) else { throw SystemError("connect to \(path)", code: ENAMETOOLONG) }
    // A helper that hangs must not hang others, also once its backlog is full.
    var patience = timeval(tv_sec: seconds, tv_usec: 0)
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
      setsockopt(number, SOL_SOCKET, option, &patience, socklen_t(MemoryLayout<timeval>.size))
    }
    guard name.with({ connect(number, $0, $1) }) == 0 else { throw .last("connect to \(path)") }
  }

  /// The process at the other end.
  package var peer: PeerCredentials? { PeerCredentials(of: number) }

  /// Sends a message with descriptors, which stay open here. Returns whether the other end is still there.
  @discardableResult
  package func send(_ bytes: [UInt8], _ descriptors: [Int32] = []) -> Bool {
    send_with_descriptors(number, bytes, bytes.count, descriptors, descriptors.count) >= 0
  }

  /// Waits for a message.
  ///
  /// - Returns: Its bytes, and descriptors for the caller to close; no bytes when the other end is gone.
  package func receive() throws(Errno) -> (bytes: [UInt8], descriptors: [Int32]) {
    var descriptors = [Int32](repeating: -1, count: Int(MOST_DESCRIPTORS))
    // The buffer is uninitialised, so that it takes no memory while hundreds of connections wait.
    let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.largestMessage, alignment: 8)
    defer { bytes.deallocate() }
    let count = receive_with_descriptors(number, bytes.baseAddress, bytes.count, &descriptors)
    guard count >= 0 else {
      throw errno == EAGAIN ? Errno(code: EAGAIN, detail: "the helper did not answer in time") : .current
    }
    return (Array(bytes[..<count]), descriptors.filter { $0 >= 0 })
  }

  /// Waits for a message, and closes any descriptors that come with it. It is empty when the other end is gone.
  package func receiveBytes() -> [UInt8] {
    guard let (bytes, descriptors) = try? receive() else { return [] }
    for descriptor in descriptors { close(descriptor) }
    return bytes
  }

  /// Whether the other end is still there.
  package var isOpen: Bool {
    var look = pollfd(fd: number, events: 0, revents: 0)
    return poll(&look, 1, 0) == 0
  }

  /// Lets the other end know that this one is done.
  package func hangUp() { shutdown(number, Int32(SHUT_RDWR)) }

  // MARK: Answers

  /// Answers a request with 0, or with the error number and its detail.
  package func answer(_ failure: Errno? = nil, _ descriptors: [Int32] = []) {
    let code = withUnsafeBytes(of: failure?.code ?? 0) { Array($0) }
    send(code + Array((failure?.detail ?? "").utf8), descriptors)
  }

  /// Asks, and waits for the answer.
  ///
  /// - Parameter descriptors: Go along with the request, and stay open here.
  /// - Returns: The descriptors of the answer, for the caller to close.
  package func ask(_ request: HelperRequest, _ descriptors: [Int32] = []) throws(Errno) -> [Int32] {
    guard send(request.bytes, descriptors) else { throw .current }
    return try receiveAnswer()
  }

  /// The same for a program, which must not be started twice. The connection is of no use after an error.
  ///
  /// - Throws: `Errno.notStarted` if the helper says so, or has not read the request and will not act on it.
  package func askToRun(_ request: HelperRequest, _ descriptors: [Int32]) throws(Errno) -> [Int32] {
    let unread: Errno = .notStarted("the helper has not taken the request; it may lack processes, memory or files")
    guard send(request.bytes, descriptors) else {
      let cause: Errno = .current
      throw cause.code == EMSGSIZE ? cause : unread
    }
    do throws(Errno) {
      return try receiveAnswer()
    } catch {
      // A Unix socket that is closed with a message unread resets its peer.
      if error.code == ECONNRESET || error.code == EAGAIN && withdraw() { throw unread }
      throw error
    }
  }

  /// Hangs up, and returns whether the request was still unread. A helper starts nothing for a client that has gone.
  private func withdraw() -> Bool {
    hangUp()
    var unread: Int32 = 0
    if ioctl(number, UInt(SIOCOUTQ), &unread) == 0, unread > 0 { return true }
    // The helper may have closed its end just now, which empties the queue and leaves a reset.
    var error: Int32 = 0
    var size = socklen_t(MemoryLayout<Int32>.size)
    return getsockopt(number, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == ECONNRESET
  }

  private func receiveAnswer() throws(Errno) -> [Int32] {
    let answer = try receive()
    guard answer.bytes.count >= 4 else { throw Errno(code: EPIPE, detail: "the helper ended") }
    let code = answer.bytes.withUnsafeBytes { $0.loadUnaligned(as: Int32.self) }
    guard code == 0 else {
      let detail = String(decoding: answer.bytes.dropFirst(4), as: UTF8.self)
      throw Errno(code: code, detail: detail.isEmpty ? nil : detail)
    }
    return answer.descriptors
  }
}
