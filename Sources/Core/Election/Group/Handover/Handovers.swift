// The handover that a group takes part in, what still matters of earlier ones, and the operator who waits for one.
//
// It stands beside the kind of election: a VRRP group, too, refuses the offers of a peer whose file names another
// protocol.

import Base

/// A handover that an operator asked for here and that has not been answered.
struct OperatorRequest: Hashable, Codable, Sendable {
  /// The number that the answer names.
  let id: UInt64
  /// The wanted master, by its position.
  fileprivate(set) var target: Int
  /// When the operator is told that it did not work.
  let deadline: Instant
  /// Whether the target's database is declared the true primary.
  var isForced = false
}

struct Handovers: Hashable, Codable, Sendable {
  /// A release that the successor has not accepted.
  struct UnacceptedRelease: Hashable, Codable, Sendable {
    let successor: String
    let term: UInt64
    /// When that turned out.
    let at: Instant
  }

  var current: Handover?
  var moves = HandoverOnlyMoves()
  var policy = HandoverOnlyPolicy()
  private(set) var request: OperatorRequest?
  /// The last live master that was seen, or the successor.
  var lastMaster: Int?
  private(set) var unaccepted: UnacceptedRelease?
  var lasting: LastingHandover?
  /// Whether the operator moved the group from here to a VRRP router or an earlier release, which cannot carry that.
  var isPreemptionHeld: Bool = false

  /// How long an operator waits for a handover, apart from hooks that it waits for.
  static let requestTimeout: Duration = .seconds(2)

  /// Goes to a phase, and has it sent at once and again.
  mutating func begin(_ new: Handover, _ pass: inout Pass) {
    current = new
    if new.phase != .request { pass.wait(for: .phaseRepeat, until: min(new.repeatAt, new.deadline)) }
    pass.tellPeers()
  }

  /// Ends what this node sends of a handover, and tells the peers.
  mutating func end(_ pass: inout Pass) {
    current = nil
    pass.tellPeers()
  }

  /// Has the phase sent again when that is due.
  mutating func repeatPhase(_ pass: inout Pass) {
    guard var handover = current, pass.wait(for: .phaseRepeat, until: handover.repeatAt) == .over else { return }
    handover.noteSent(pass.context)
    current = handover
    pass.tellPeers()
    pass.wait(for: .phaseRepeat, until: handover.repeatAt)
  }

  mutating func notePromotion() { (current, lastMaster, isPreemptionHeld) = (nil, nil, false) }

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

  /// Forgets the request, which the group answers of which this one is a copy.
  mutating func disownRequest() { request = nil }

  /// Follows a reload that gives the nodes other positions.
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
