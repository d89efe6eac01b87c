// The permits that a backup needs before it becomes master: a majority, a pre-vote, and the `before-promote` hook. Only
// a backup that would take over now, or has been offered the group, asks for them. A permit promotes nobody by itself,
// and counts only while the reason for asking still holds. So an answer that comes late, or never, or to an agent that
// has died meanwhile, cannot create a master.
//
// The peers see that a node waits for permits (`GroupRecord.isClaiming`), and leave the group alone meanwhile.

import Base
import Settings

enum Permit {
  /// A majority of the voters grants this node the group in the given term.
  case majority(UInt64)
  /// These higher-ranked nodes have confirmed that this node may go first. They are asked because their own wait may
  /// end at the same moment, as when all wait for a report from the same node.
  case preVote(of: Set<Int>)
  /// The `before-promote` hook, such as one that fences the old master, has no objection.
  case hook
}

/// The state of the permits that a backup needs for promotion: the peers' votes and the `before-promote` hook.
struct Permits: Hashable, Codable, Sendable {
  /// Since when this node has been asking its peers for a pre-vote or a majority; nil while it is not asking.
  private(set) var askedAt: Instant?
  /// Until when this node asks for no votes, so that a competing candidate can win them.
  private(set) var withdrawnUntil: Instant?
  /// Whether a voter has refused this node its vote, which suggests that another node has the group.
  var isRefused: Bool = false
  private(set) var hook: HookAnswer?
  /// The backoff after `before-promote` has refused.
  private(set) var pause = CoolDown()

  enum HookAnswer: Hashable, Codable, Sendable {
    /// The hook is running. If it has not ended by `until`, that counts as a refusal.
    case awaited(operation: UInt64, until: Instant)
    case granted
  }

  /// Whether this node is about to take the group, and asks the peers not to take it meanwhile.
  var isClaiming: Bool { withdrawnUntil == nil && (hook != nil || askedAt != nil) }

  /// Abandons the pending requests for permits, and the permits already granted.
  mutating func drop(_ pass: inout Pass) {
    if isClaiming { pass.tellPeers() }
    (askedAt, hook, isRefused) = (nil, nil, false)
  }

  // MARK: Asking the peers

  /// Begins to ask the peers for their votes, unless this node already does. Returns when the asking began.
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

  /// Stops asking for votes until `end`, so that a competing candidate can win them.
  mutating func withdraw(until end: Instant, _ pass: inout Pass) {
    (askedAt, withdrawnUntil) = (nil, end)
    pass.tellPeers()
  }

  /// Lets this node ask for votes again. Returns whether it had withdrawn.
  @discardableResult
  mutating func endWithdrawal() -> Bool { withdrawnUntil.take() != nil }

  // MARK: The hook

  /// The operation number of the `before-promote` hook while its result is waited for; nil otherwise.
  var awaitedHook: UInt64? { if case .awaited(let operation, _)? = hook { operation } else { nil } }

  mutating func awaitHook(_ operation: UInt64, until end: Instant, _ pass: inout Pass) {
    hook = .awaited(operation: operation, until: end)
    pass.tellPeers()
  }

  /// Records the result of `before-promote`, unless that run is no longer waited for.
  mutating func hookFinished(_ operation: UInt64, refusal: String?, in group: String, _ pass: inout Pass) {
    guard case .awaited(operation, let until) = hook else { return }
    if let refusal {
      refuse(refusal, in: group, &pass)
    } else if pass.now < until {
      hook = .granted
    }
  }

  /// Treats a timeout of `before-promote` as a refusal, and ends the backoff after a refusal when its time is up.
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

  /// Resets the backoff that refusals by `before-promote` have caused.
  mutating func forgetRefusals() { pause = CoolDown() }

  /// Records a refusal by `before-promote`. This node then stays backup for a while, so that another can take over.
  private mutating func refuse(_ cause: String, in group: String, _ pass: inout Pass) {
    hook = nil
    pause.refuse(because: cause, at: pass.now)
    pass.tellPeers()
    pass.journal(.group(group, .promotionRefused(cause: cause)))
  }
}
