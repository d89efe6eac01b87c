// Reports heartbeats that a local packet filter or a missing route stops. Peers cannot: they see only silence.

import Base
import Election
import Settings
import System

/// The ways to peers on which heartbeats are refused.
package struct SendingFaults: Sendable {
  /// The way to a peer over a path, by their positions.
  package struct PeerPath: Hashable {
    package let path: Int
    let peer: Int

    package init(path: Int, peer: Int) { (self.path, self.peer) = (path, peer) }

    /// What happened to it, for the journal.
    package func event(_ news: News, _ settings: ClusterSettings) -> HostEvent {
      .heartbeats(from: settings.node.boundAddresses[path], to: settings.nodes[peer].addresses[path], news)
    }
  }

  package struct Fault: Hashable {
    /// What the kernel said last.
    package let cause: Errno
    /// How many heartbeats it has refused.
    package let count: UInt64
    package let last: Instant
  }

  /// What is worth an event.
  package enum News: Hashable {
    case began(Errno)
    case ended(count: UInt64)
  }

  package private(set) var faults: [PeerPath: Fault] = [:]

  /// A fault ends after this long without a failed send, so that intermittent drops count as one fault.
  static let calm: Duration = .seconds(10)

  package init() {}

  /// Notes how the sending of a heartbeat went.
  ///
  /// - Parameter cause: Why it was refused; nil when it left.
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

  /// Forgets all: peers and paths may have changed.
  package mutating func removeAll() { faults.removeAll() }
}

extension SendingFaults.Fault: CustomStringConvertible {
  package var description: String { "cannot send heartbeats: \(cause); \(count) failures so far" }
}
