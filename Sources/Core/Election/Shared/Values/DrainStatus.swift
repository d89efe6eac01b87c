// A drain as the status and the journal show it.

import Base

/// The progress of a group's drain on this node.
package struct DrainStatus: Hashable, Sendable {
  package let since: Instant
  package let deadline: Instant
  /// The connections that are left; nil until they have been counted.
  package let connections: Int?

  package init(since: Instant, deadline: Instant, connections: Int?) {
    (self.since, self.deadline, self.connections) = (since, deadline, connections)
  }
}

package enum DrainEnd: Hashable, Codable, Sendable, CustomStringConvertible {
  /// No connection is left.
  case finished
  case deadline
  /// This node is master again, so its connections live on.
  case takenBack
  /// The drain ended early. The text gives the cause.
  case aborted(String)

  package var description: String {
    switch self {
    case .finished: "no connection is left"
    case .deadline: "the drain time is over"
    case .takenBack: "this node is master again"
    case .aborted(let cause): cause
    }
  }
}
