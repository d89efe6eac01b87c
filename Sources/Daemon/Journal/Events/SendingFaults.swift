// Reports heartbeats that a local packet filter or a missing route stops. Peers cannot: they see only silence.

import Base
import Election
import Settings
import System

/// Tracks the paths to peers on which the kernel refuses to send heartbeats.
package struct SendingFaults: Sendable {
  package struct Fault: Hashable {
    /// The error of the last failed send.
    package let cause: Errno
    /// The number of failed sends.
    package let count: UInt64
    package let last: Instant
  }

  /// A change that the journal records.
  package enum News: Hashable {
    case began(Errno)
    case ended(count: UInt64)
  }

  package private(set) var faults: [PeerPath: Fault] = [:]

  /// A fault ends after this long without a failed send, so that intermittent drops count as one fault.
  static let calm: Duration = .seconds(10)

  package init() {}

  /// Records the result of sending a heartbeat.
  ///
  /// - Parameter cause: The error; nil if the heartbeat was sent.
  package mutating func note(_ cause: Errno?, on route: PeerPath, at now: @autoclosure () -> Instant) -> News? {
    guard cause != nil || !faults.isEmpty else { return nil }
    let former = faults[route]
    if let cause {
      faults[route] = Fault(cause: cause, count: (former?.count ?? 0) + 1, last: now())
      return former == nil ? .began(cause) : nil
    }
    guard let former, now() - former.last >= Self.calm else { return nil }
    faults[route] = nil
    return .ended(count: former.count)
  }

  /// Clears all faults, because a reload may have changed the indexes of peers and paths.
  package mutating func removeAll() { faults.removeAll() }
}

extension PeerPath {
  /// Builds the journal event for a change on this path.
  package func event(_ news: SendingFaults.News, _ settings: ClusterSettings) -> HostEvent {
    .heartbeats(from: settings.node.boundAddresses[path], to: settings.nodes[peer].addresses[path], news)
  }
}

extension SendingFaults.Fault: CustomStringConvertible {
  package var description: String { "cannot send heartbeats: \(cause); \(count) failures so far" }
}
