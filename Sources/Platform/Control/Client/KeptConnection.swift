// A daemon without free descriptors or connections accepts no new client, but goes on answering those that it has.

import Synchronization

/// A connection to the control socket that stays open between requests. Callers take turns.
package final class KeptConnection: Sendable {
  private let idle = Mutex<ControlConnection?>(nil)

  package init() {}

  /// Sends a line and returns the answer. A connection that fails is closed, so a late answer reaches no later request.
  func exchange(_ request: [UInt8], at path: String, deadline: Deadline) throws(ControlError) -> [UInt8] {
    try idle.withLock { (idle) throws(ControlError) -> [UInt8] in
      // The daemon may have restarted, or closed the connection after a minute without a request.
      if var kept = idle.take(), let answer = try kept.exchange(request, deadline: deadline) {
        idle = consume kept
        return answer
      }
      var fresh = try ControlConnection.open(path: path)
      guard let answer = try fresh.exchange(request, deadline: deadline) else { throw .truncated(path: path) }
      idle = consume fresh
      return answer
    }
  }
}

extension ControlConnection {
  /// Returns nil if the daemon has closed the connection.
  fileprivate mutating func exchange(_ request: [UInt8], deadline: Deadline) throws(ControlError) -> [UInt8]? {
    try send(request, deadline: deadline)
    return try receive(deadline: deadline)
  }
}
