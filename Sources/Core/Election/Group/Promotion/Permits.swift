// What a promotion waits for. A permit changes nothing by itself: the requester is a backup that would take over now,
// or has been offered the group, and the answer is one more fact that the promotion needs. It counts only while the
// reason for asking stands. So an answer that comes late, or never, or to an agent that has died meanwhile, can make no
// master.
//
// The peers see that a node waits for permits (`GroupRecord.isClaiming`), and leave the group alone meanwhile.

import Base
import Settings

enum Permit {
  /// A majority of all nodes lets this one have the group, in this term.
  case majority(UInt64)
  /// These better nodes, which were waited for, have answered that they let this one go first. Their own wait may end
  /// just now, as when all wait for a report of the same node.
  case preVote(of: Set<Int>)
  /// The `before-promote` hook, such as one that fences the old master, has no objection.
  case hook
}

/// The permits that are being asked for, or granted.
struct Permits: Hashable, Codable, Sendable {
  /// Since when this node asks its peers, for a pre-vote or a majority.
  private(set) var askedAt: Instant?
  /// Until when this node leaves the votes to others that want the group as well.
  private(set) var withdrawnUntil: Instant?
  /// Whether a voter has refused this node the group: another node may have it.
  var isRefused: Bool = false
  private(set) var hook: HookAnswer?
  /// The pause after the hook refused.
  private(set) var pause = CoolDown()

  enum HookAnswer: Hashable, Codable, Sendable {
    /// It runs; after this time its silence is a refusal.
    case awaited(operation: UInt64, until: Instant)
    case granted
  }

  /// Whether this node is about to take the group, and has the peers leave it alone.
  var isClaiming: Bool { withdrawnUntil == nil && (hook != nil || askedAt != nil) }

  /// Gives up what was asked for, and what was granted.
  mutating func drop(_ pass: inout Pass) {
    if isClaiming { pass.tellPeers() }
    (askedAt, hook, isRefused) = (nil, nil, false)
  }

  // MARK: Asking the peers

  /// Begins to ask unless this node does already. Since when it does.
  mutating func askPeers(since start: Instant, _ pass: inout Pass) -> Instant {
    if let askedAt { return askedAt }
    askedAt = start
    pass.tellPeers()
    return start
  }

  mutating func stopAskingPeers(_ pass: inout Pass) {
    isRefused = false
    if askedAt.take() != nil { pass.tellPeers() }
  }

  /// Leaves the votes to others for a while.
  mutating func withdraw(until end: Instant, _ pass: inout Pass) {
    (askedAt, withdrawnUntil) = (nil, end)
    pass.tellPeers()
  }

  /// Whether there was a withdrawal to end.
  @discardableResult
  mutating func endWithdrawal() -> Bool { withdrawnUntil.take() != nil }

  // MARK: The hook

  /// The operation of the hook while it is waited for.
  var awaitedHook: UInt64? { if case .awaited(let operation, _)? = hook { operation } else { nil } }

  mutating func awaitHook(_ operation: UInt64, until end: Instant, _ pass: inout Pass) {
    hook = .awaited(operation: operation, until: end)
    pass.tellPeers()
  }

  /// Takes the hook's answer, if it is still waited for.
  mutating func hookFinished(_ operation: UInt64, refusal: String?, in group: String, _ pass: inout Pass) {
    guard case .awaited(operation, let until) = hook else { return }
    if let refusal {
      refuse(refusal, in: group, &pass)
    } else if pass.now < until {
      hook = .granted
    }
  }

  /// Takes the hook's timeout for a refusal, and ends a pause that is over.
  ///
  /// - Parameter isAlone: Whether no other host could hold the group.
  mutating func expireHook(isAlone: Bool, _ settings: GroupSettings, _ pass: inout Pass) -> RuleResult {
    if case .awaited(_, let until) = hook, pass.wait(for: .promotionHook, until: until) == .over {
      let timeout: Duration = settings.hooks[.beforePromote]?.timeout ?? .zero
      refuse("no answer within \(timeout.readable)", in: settings.name, &pass)
      return .changed
    }
    guard let refusal = pause.refusal, pass.wait(for: .promotionPause, until: refusal.end(isAlone: isAlone)) == .over
    else { return .settled }
    pause.end()
    pass.tellPeers()
    return .changed
  }

  /// Forgets the hook's refusals, and the pause after them.
  mutating func forgetRefusals() { pause = CoolDown() }

  /// Stays a backup for a while, so that another node can take over.
  private mutating func refuse(_ cause: String, in group: String, _ pass: inout Pass) {
    hook = nil
    pause.refuse(because: cause, at: pass.now)
    pass.tellPeers()
    pass.journal(.promotionRefused(group: group, cause: cause))
  }
}
