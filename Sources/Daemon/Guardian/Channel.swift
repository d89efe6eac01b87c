// The channel between agent and guardian: one pair of connected Unix sockets. Packets arrive whole and in order
// (SOCK_SEQPACKET, unix(7)), and when one end is gone, however it died, the other reads the end of file at once.

import CLinux
import Glibc
import System

/// One end of the channel. Nothing here ever waits, except `waitForRoom`.
package final class Channel: Sendable {
  /// The descriptor, valid as long as this object lives.
  package var descriptor: Int32 { owner.number }
  private let owner: OwnedDescriptor

  /// The kernel closes a dead process's descriptors from the highest down, and each packet socket takes it about 10 ms.
  /// With a number above those, the other end learns of the death first, and no later than the BGP speaker, which
  /// withdraws the routes.
  private static let highDescriptor: Int32 = 1_000

  private init(owning descriptor: Int32) {
    let moved: Int32 = fcntl(descriptor, F_DUPFD_CLOEXEC, Self.highDescriptor)
    if moved >= 0 { close(descriptor) }
    owner = OwnedDescriptor(owning: moved >= 0 ? moved : descriptor)
  }

  /// Makes a channel: one end to keep, one for a process that is about to be started.
  package static func pair() throws(SystemError) -> (own: Channel, other: Channel) {
    var ends: [Int32] = [-1, -1]
    let type = Int32(SOCK_SEQPACKET.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else {
      throw SystemError.last("make the channel between agent and guardian")
    }
    return (Channel(owning: ends[0]), Channel(owning: ends[1]))
  }

  /// Takes over the end that this process was started with; no program started later inherits it.
  ///
  /// - Throws: If the descriptor is not a channel. The option that names it is for internal use only.
  package convenience init(inherited descriptor: Int32) throws(SystemError) {
    let operation = "take over descriptor \(descriptor) as the channel between agent and guardian"
    var type: Int32 = 0
    var length = socklen_t(MemoryLayout<Int32>.size)
    guard getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &length) == 0 else {
      throw SystemError.last(operation)
    }
    guard type == Int32(SOCK_SEQPACKET.rawValue) else { throw SystemError(operation, code: EPROTOTYPE) }
    guard fcntl(descriptor, F_SETFD, FD_CLOEXEC) == 0 else { throw SystemError.last(operation) }
    self.init(owning: descriptor)
  }

  /// The process that made both ends.
  var maker: pid_t { PeerCredentials(of: descriptor)?.process ?? 0 }

  /// The result of sending a message.
  package enum Delivery: Equatable {
    case sent
    /// The buffer is full, because the other end is not reading.
    case full
    /// There is no reader any more.
    case closed
  }

  package func send(_ bytes: [UInt8]) -> Delivery {
    while true {
      if Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)) >= 0 { return .sent }
      switch errno {
      case EINTR: continue
      case EAGAIN, ENOBUFS, ENOMEM: return .full
      default: return .closed
      }
    }
  }

  /// The result of a read.
  package enum Arrival: Equatable {
    /// A message of this many bytes. An oversized message is truncated, and therefore invalid.
    case message(Int)
    case nothing
    /// The other end has closed, and all its messages have been read.
    case closed
  }

  /// Reads one message, if there is one.
  package func receive(into buffer: UnsafeMutableRawBufferPointer) -> Arrival {
    while true {
      let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
      if count > 0 { return .message(count) }
      if count == 0 { return .closed }
      switch errno {
      // The other end died with unread input. The kernel reports that once, and its messages can still be read.
      case EINTR, ECONNRESET: continue
      case EAGAIN: return .nothing
      default: return .closed
      }
    }
  }

  /// Whether everything that was sent has been read (SIOCOUTQ, unix(7)).
  package var isAllRead: Bool {
    var unread: Int32 = 0
    return ioctl(descriptor, UInt(SIOCOUTQ), &unread) != 0 || unread == 0
  }

  /// Waits until there may be room for a message, or until the timeout.
  package func waitForRoom(milliseconds: Int32) {
    var poll = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    _ = Glibc.poll(&poll, 1, milliseconds)
  }
}
