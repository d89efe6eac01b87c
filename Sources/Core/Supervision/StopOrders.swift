// A second order to stop ends a drain. But Ctrl-C and `systemctl kill` signal agent and guardian alike, and the
// guardian passes its signal on, so that one order arrives twice.

import Base

/// Tells a repeated order to stop from one that came by two ways.
package struct StopOrders: Sendable {
  package enum Kind: Sendable {
    case first
    /// The stop request was repeated.
    case repeated
    /// It adds nothing to the first.
    case echo
  }

  private let own: Int32
  private var began: Instant?
  private var senders: Set<Int32> = []

  /// Longer than a guardian takes to pass a signal on.
  package static let echoTime: Duration = .milliseconds(500)

  /// - Parameter own: The pid of the agent, which signals itself when it has lost its guardian.
  package init(own: Int32) { self.own = own }

  package mutating func note(from sender: Int32, at now: Instant) -> Kind {
    guard let began else {
      (began, senders) = (now, [sender])
      return .first
    }
    guard sender != own else { return .echo }
    return now - began < Self.echoTime && senders.insert(sender).inserted ? .echo : .repeated
  }
}
