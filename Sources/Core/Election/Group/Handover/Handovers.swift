// A group's current handover, what still matters of earlier ones, and the operator's pending request.
//
// This is separate from `ElectionProtocol`, since a VRRP group must also refuse the offers of a peer whose
// configuration names another protocol.

import Base

/// A `baton handover` command that was given on this node and has not been answered yet.
struct OperatorRequest: Hashable, Codable, Sendable {
  /// The ID that matches the answer to the waiting command.
  let id: UInt64
  /// The index of the node that is to become master.
  fileprivate(set) var target: Int
  /// When the request times out, and the operator is told that the handover failed.
  let deadline: Instant
  /// Whether the target's database is declared the true primary.
  var isForced = false
}

struct Handovers: Hashable, Codable, Sendable {
  /// A release that the successor has not accepted.
  struct UnacceptedRelease: Hashable, Codable, Sendable {
    let successor: String
    let term: UInt64
    /// When this node concluded that the release was not accepted.
    let at: Instant
  }

  var current: Handover?
  var moves = HandoverOnlyMoves()
  var policy = HandoverOnlyPolicy()
  private(set) var request: OperatorRequest?
  /// The index of the last live master that was seen, or of the successor to which the group was released.
  var lastMaster: Int?
  private(set) var unaccepted: UnacceptedRelease?
  /// Whether this node's preemption is suspended, because the operator moved the group from it to a VRRP router, which
  /// cannot report a manual handover itself.
  var isPreemptionHeld: Bool = false
  /// The node to which the operator has last moved the group; nil if this agent has seen no such move.
  var choice: WireID?
  /// When this node gives up asking for the group of a suspended manual handover; nil until it has asked.
  var returnRequestEnds: Instant?

  /// The timeout of `baton handover`, not counting the time for hooks.
  static let requestTimeout: Duration = .seconds(2)

  /// Enters a handover phase, which is sent to the peers at once and then repeated.
  mutating func begin(_ new: Handover, _ pass: inout Pass) {
    current = new
    if new.phase != .request { pass.wait(for: .phaseRepeat, until: min(new.repeatAt, new.deadline)) }
    pass.tellPeers()
  }

  /// Ends this node's part in the current handover, and tells the peers.
  mutating func end(_ pass: inout Pass) {
    current = nil
    pass.tellPeers()
  }

  /// Sends the current handover phase again if its repetition is due.
  mutating func repeatPhase(_ pass: inout Pass) {
    guard var handover = current, pass.wait(for: .phaseRepeat, until: handover.repeatAt) == .over else { return }
    handover.noteSent(pass.context)
    current = handover
    pass.tellPeers()
    pass.wait(for: .phaseRepeat, until: handover.repeatAt)
  }

  mutating func notePromotion() { (current, lastMaster) = (nil, nil) }

  mutating func noteUnaccepted(_ release: UnacceptedRelease) {
    (unaccepted, lastMaster, isPreemptionHeld) = (release, nil, false)
  }

  // MARK: The operator

  mutating func accept(_ new: OperatorRequest) { request = new }

  /// Answers the operator, if one waits.
  mutating func answer(_ answer: HandoverAnswer, _ pass: inout Pass) {
    guard let request = request.take() else { return }
    pass.emit(.answer(request: request.id, answer))
    if request.isForced { pass.tellPeers() }
  }

  /// Drops the operator's request unanswered. A group that a reload has copied calls this, since the original answers.
  mutating func disownRequest() { request = nil }

  /// Updates the stored node indices after a reload, and refuses the operator's request if its target was removed.
  mutating func movePeers(to position: (Int) -> Int?, _ pass: inout Pass) {
    if let peer = current.flatMap({ position($0.peer) }) { current?.peer = peer }
    if let target = request.flatMap({ position($0.target) }) {
      request?.target = target
    } else {
      answer(.refused("the configuration has changed, and the target node was removed"), &pass)
    }
    lastMaster = lastMaster.flatMap(position)
  }
}
