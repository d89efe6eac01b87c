// Decides from a standby's questions whether a master's VIP cannot be reached. An unanswered VIP proves nothing by
// itself, since the network may keep the nodes apart, so it is compared with the master's own address on that link.

import Base

/// A VIP of one master in one term.
struct ReachSubject: Hashable, Sendable {
  let group: WireID
  let vip: VirtualAddress
  /// `.none` for a VRRP router outside the cluster.
  let master: WireID
  let term: UInt64
}

/// The unanswered VIPs, at most one for each group. Pure.
struct ReachJudge {
  struct Doubt {
    let subject: ReachSubject
    /// The time of the first unanswered question.
    let since: Instant
    /// The master's own address on the VIP's link; nil while it is unknown.
    var control: IPAddress?
    var isFinding: Bool = false
    /// When the VIP last had its turn.
    fileprivate var askedAt: Instant
    /// How many comparisons are still needed to make or to renew the finding.
    fileprivate var needed: Int = ReachJudge.comparisons
    /// The comparisons in a row in which neither address has answered.
    fileprivate var blind: Int = 0
  }

  private(set) var doubts: [WireID: Doubt] = [:]

  private static let comparisons: Int = 2
  private static let mostBlind: Int = 3

  /// The finding that has waited longest for its turn comes first.
  var findings: [Doubt] { doubts.values.filter(\.isFinding).sorted { $0.askedAt < $1.askedAt } }

  /// Returns the oldest doubt that needs a comparison, of one group or of any.
  func undecided(in group: WireID? = nil) -> Doubt? {
    doubts.values.filter { $0.needed > 0 && (group == nil || $0.subject.group == group) }.min { $0.since < $1.since }
  }

  /// Takes the result of a single question for a VIP.
  mutating func note(_ subject: ReachSubject, isAnswered: Bool, at time: Instant) {
    guard var doubt = doubts[subject.group] else {
      if !isAnswered { doubts[subject.group] = Doubt(subject: subject, since: time, askedAt: time) }
      return
    }
    guard doubt.subject == subject else { return }
    (doubt.needed, doubt.askedAt) = (max(doubt.needed, 1), time)
    doubts[subject.group] = isAnswered ? nil : doubt
  }

  mutating func note(control: IPAddress, for vip: IPAddress, of group: WireID) {
    guard doubts[group]?.subject.vip.address == vip, control != vip, control.family == vip.family else { return }
    doubts[group]?.control = control
  }

  /// Takes the result of asking for a VIP and for the master's own address together.
  mutating func compare(_ subject: ReachSubject, isAnswered: Bool, isControlAnswered: Bool) {
    guard var doubt = doubts[subject.group], doubt.subject == subject else { return }
    doubt.blind = isControlAnswered ? 0 : doubt.blind + 1
    if isControlAnswered { doubt.needed -= 1 }
    if doubt.needed <= 0 { doubt.isFinding = true }
    doubts[subject.group] = isAnswered || doubt.blind >= Self.mostBlind ? nil : doubt
  }

  /// Forgets the VIPs that have moved, or can no longer be asked for.
  mutating func keep(where isCurrent: (ReachSubject) -> Bool) { doubts = doubts.filter { isCurrent($0.value.subject) } }
}
