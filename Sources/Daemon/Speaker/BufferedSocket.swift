// A stream socket for a loop around poll(2): nothing here waits.

import Base
import Glibc
import System

/// A connected stream, and what is still to be written to it.
final class BufferedSocket {
  var descriptor: Int32 { owner.number }
  private let owner: OwnedDescriptor
  private var unsent: ArraySlice<UInt8> = []

  /// The limit for one read, so that no peer monopolises the loop.
  private static let portion: Int = 64 << 10

  init(owning descriptor: Int32) { owner = OwnedDescriptor(owning: descriptor) }

  /// How many bytes wait for the other end to read.
  var backlog: Int { unsent.count }

  /// The events to poll for.
  var interest: pollfd {
    pollfd(fd: descriptor, events: Int16(unsent.isEmpty ? POLLIN : POLLIN | POLLOUT), revents: 0)
  }

  /// Keeps bytes for the next `flush`.
  func queue(_ bytes: [UInt8]) { unsent += bytes }

  /// Writes as much as the kernel takes.
  func flush() throws(Errno) {
    guard !unsent.isEmpty else { return }
    let count: Int = unsent.withUnsafeBytes {
      send(descriptor, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
    }
    guard count >= 0 || errno == EAGAIN || errno == EINTR else { throw .current }
    unsent = count == unsent.count ? [] : unsent.dropFirst(max(count, 0))
  }

  /// Returns the bytes received, possibly none, or nil if the other end has closed.
  func read() throws(Errno) -> [UInt8]? {
    var count = 0
    var code: Int32 = 0
    let bytes: [UInt8] = withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.portion) { room in
      count = recv(descriptor, room.baseAddress, room.count, Int32(MSG_DONTWAIT))
      code = errno
      return Array(room.prefix(max(count, 0)))
    }
    guard count >= 0 || code == EAGAIN || code == EINTR else { throw Errno(code: code) }
    return count == 0 ? nil : bytes
  }
}
