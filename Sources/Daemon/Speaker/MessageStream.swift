// The stream between agent and speaker: each message has its length in front.

import Glibc
import System

/// Either end of the stream. Used on one thread.
package final class MessageStream {
  private let socket: BufferedSocket
  private var incoming: [UInt8] = []

  /// Far more than the routes of all groups that a configuration can have.
  private static let largestMessage: Int = 16 << 20

  package init(owning descriptor: Int32) { socket = BufferedSocket(owning: descriptor) }

  /// What to wait for.
  package var interest: pollfd { socket.interest }

  /// Whether the kernel has taken all that was queued.
  package var isFlushed: Bool { socket.backlog == 0 }

  /// Keeps a message for the next `flush`.
  package func queue(_ message: [UInt8]) {
    socket.queue(withUnsafeBytes(of: UInt32(truncatingIfNeeded: message.count)) { Array($0) } + message)
  }

  /// Writes as much as the kernel takes. That the other end is gone is found by `receive`.
  package func flush() { try? socket.flush() }

  /// The messages that have arrived; nil when the other end is gone, or sends what is no message.
  package func receive() -> [[UInt8]]? {
    guard let bytes: [UInt8] = try? socket.read() else { return nil }
    incoming += bytes
    var (messages, start): ([[UInt8]], Int) = ([], 0)
    while incoming.count - start >= 4 {
      let length = Int(incoming.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: start, as: UInt32.self) })
      guard length <= Self.largestMessage else { return nil }
      guard incoming.count - start - 4 >= length else { break }
      messages.append(Array(incoming[(start + 4)...].prefix(length)))
      start += 4 + length
    }
    if start > 0 { incoming = Array(incoming[start...]) }
    return messages
  }
}
