// Each hiccup costs new clients a short outage, and resets the connections that they opened on the successor. So a host
// that has one after another loses the group. The successor counts them, because a killed agent remembers nothing.

import Base

/// The hiccups that this node has stood in for, and the node that has had too many.
package struct HiccupLimit: Hashable, Codable, Sendable {
  private struct Return: Hashable, Codable {
    let node: WireID
    let time: Instant
  }

  private var returns: [Return] = []
  /// The node that may not take the group from this one.
  private(set) var barred: WireID?
  /// When that ends; nil while the node is not heard.
  private var barEnds: Instant?

  /// So many hiccups of one node are ridden through within the window.
  package static let mostReturns: Int = 5
  package static let window: Duration = .seconds(60)
  /// How long a barred node must be heard without a break before it may preempt again.
  package static let probation: Duration = .seconds(300)

  mutating func noteReturn(of node: WireID, at now: Instant) {
    returns = returns.filter { now - $0.time < Self.window } + [Return(node: node, time: now)]
  }

  /// Bars a node if this hiccup is one too many. Whether it is.
  mutating func barIfExceeded(_ node: WireID, at now: Instant) -> Bool {
    guard returns.count(where: { $0.node == node && now - $0.time < Self.window }) >= Self.mostReturns else {
      return false
    }
    (barred, barEnds) = (node, nil)
    return true
  }

  /// Lifts the bar after the probation, or when this node is not master any more.
  mutating func review(isMaster: Bool, _ context: Context, _ alarms: inout Alarms, _ outbox: inout Outbox) {
    guard let barred else { return }
    if isMaster, let node = context.ids.firstIndex(of: barred) {
      barEnds = context.peers[node].isAlive ? barEnds ?? context.now + Self.probation : nil
      guard let barEnds, !alarms.wait(for: .damping, until: barEnds, context) else { return }
    }
    (self.barred, barEnds) = (nil, nil)
    outbox.isDirty = true
  }
}
