// The transcript of a run, as lines that people read, and its fingerprint, which covers every datagram besides. The same
// seed gives the same fingerprint; lines are kept only when somebody wants to read them.
//
//      3.2149 s  a    web init → master, term 1: every peer was heard
//      7.0000 s  ──   crash a
//      7.1812 s  ══   web: b answers

import Base
import Election
import Heartbeats

package struct Transcript: Sendable {
  /// The lines, if they were wanted.
  package private(set) var lines: [String] = []
  /// The fingerprint of all that happened.
  package private(set) var fingerprint: UInt64 = 0xcbf2_9ce4_8422_2325
  /// The states that groups went through.
  private var courses: [Course] = []
  private let keepsLines: Bool
  private var isEnded = false

  init(keepsLines: Bool) { self.keepsLines = keepsLines }

  /// Records an event of a host, of the scenario (`──`), or of the clients' view (`══`).
  mutating func note(_ text: String, at place: String, _ now: Int64) {
    mix(UInt64(bitPattern: now))
    mix(fnv1a(text.utf8))
    guard keepsLines, !isEnded else { return }
    lines.append("\(Self.time(now))  \(place.padded(to: 4)) \(text)")
  }

  /// Ends the transcript, because events after a violation do not help to explain it.
  mutating func end() { isEnded = true }

  /// Mixes a value into the fingerprint.
  mutating func mix(_ value: UInt64) { fingerprint = Self.mixed(fingerprint, value) }

  /// Records a state transition for `changes`.
  mutating func noteTransition(
    of group: String,
    from former: GroupState,
    to state: GroupState,
    term: UInt64,
    on host: Int
  ) {
    guard keepsLines, !isEnded else { return }
    let index = courses.lastIndex { $0.host == host && $0.group == group }
    if let index, courses[index].state == former {
      courses[index].add(state, term)
    } else {
      courses.append(Course(host: host, group: group, from: former))
      courses[courses.count - 1].add(state, term)
    }
  }

  /// State transitions and their terms, without times and reasons: a line for each group and agent.
  var changes: [String] {
    courses.enumerated().sorted { ($0.1.host, $0.1.group, $0.0) < ($1.1.host, $1.1.group, $1.0) }.map(\.1.text)
  }

  private static func mixed(_ hash: UInt64, _ value: UInt64) -> UInt64 {
    let mixed = (hash ^ value) &* 0x9e37_79b9_7f4a_7c15
    return mixed ^ mixed >> 29
  }

  private static func time(_ now: Int64) -> String {
    let units = now / 100_000
    let fraction = String(units % 10_000)
    let padding = String(repeating: "0", count: 4 - fraction.count)
    let seconds = String(units / 10_000)
    return String(repeating: " ", count: max(0, 5 - seconds.count)) + "\(seconds).\(padding)\(fraction) s"
  }
}

extension String {
  fileprivate func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }
}

/// The states that a group went through under one agent.
private struct Course {
  let host: Int
  let group: String
  private(set) var state: GroupState
  private(set) var text: String

  init(host: Int, group: String, from state: GroupState) {
    self.host = host
    self.group = group
    self.state = state
    text = "\(Plan.names[host]) \(group): \(state)"
  }

  mutating func add(_ new: GroupState, _ term: UInt64) {
    state = new
    text += " → \(new) \(term)"
  }
}

/// The wording of an agent's events.
package func text(of event: Event) -> String {
  switch event {
  case .group(let group, let event):
    if case .transition = event { "\(group) \(text(of: event))" } else { "\(group): \(text(of: event))" }
  case .peerAlive(let node): "hears \(node)"
  case .peerRestarted(let node): "the agent on \(node) restarted"
  case .peerDead(let node, let silence, let challenges):
    "\(node) is dead: silent for \(silence.readable), \(challenges) liveness checks unanswered"
  case .nearMiss(let node, let call): "\(node) answered after \(call.silence.readable) of silence"
  case .peerLeft(let node): "\(node) left"
  case .peerObituary(let node): "the guardian of \(node) says that its agent is gone"
  case .leaseLost(.expired): "the lease had run out"
  case .leaseLost(.quorumExpired): "the quorum lease had run out"
  case .leaseLost(.refused(let cause)): "the kernel refuses the lease: \(cause)"
  case .linkChanged(let interface, let isUp, _): "link \(interface) is \(isUp ? "up" : "down")"
  case .maintenance(let on): "maintenance \(on ? "begins" : "ends")"
  case .late(let span): "was \(span.readable) late"
  case .stoodStill(let span, let node): "stood still for \(span.readable), as \(node)'s clock shows"
  case .timeoutChanged(let timeout): "has a timeout of \(timeout.length.readable)"
  case .reconfigured: "the configuration changed"
  case .configurationsDisagree(let disagreement, let node):
    "\(disagreement.group): \(node) has \(disagreement.addresses) in another group"
  case .arbiterDisputed(let dispute): dispute?.description ?? "the arbiter counts again"
  case .defect(let text): "defect: \(text)"
  }
}

private func text(of event: GroupEvent) -> String {
  switch event {
  case .transition(let from, let to, let term, let reason): "\(from) → \(to), term \(term): \(reason)"
  case .handoverBegan(let to, let cause): "offered to \(to): \(cause)"
  case .handoverFailed(let to, let cause): "the handover to \(to) failed: \(cause)"
  case .kept(let ineligibility): "stays here though \(ineligibility)"
  case .masterSeen(let node, let term): "\(node) is master, term \(term)"
  case .movePending(let move):
    move.map { "the move to \($0.node) waits: \($0.cause)" } ?? "no move waits"
  case .primary(let news): "database: \(news)"
  case .vacant: "no node holds it"
  case .rivalSeen(let node): "\(node) is master too"
  case .heartbeatsBlocked(let node): "\(node) is not heard, and answers pings"
  case .unknownHolder(let mac): "the unknown host \(mac) answers pings"
  case .vipUnanswered(let node, _): "\(node) answers pings no more"
  case .termRefused(let node, let term): "refuses term \(term) of \(node)"
  case .addressRepaired(let address): "puts \(address) back"
  case .addressClaimed(let claim, _): "\(claim.owner) has \(claim.address), too"
  case .addressFault(let address, let bar):
    "\(address) \(bar.map(String.init(describing:)) ?? "can be here again")"
  case .addressesFailed(let cause): cause
  case .promotionRefused(let cause): "before-promote refused: \(cause)"
  case .probeChanged(let probe, let node, let isPassing, let detail):
    "probe \(probe)\(node.map { " of \($0)" } ?? "") \(isPassing ? "passes" : "fails"): \(detail)"
  case .probeWeighs(let probe, let weight): "probe \(probe) adds \(weight)"
  case .probeSeen(let probe, let node, let verdict):
    "\(node) finds of probe \(probe) here: \(verdict)"
  case .serviceFull(let probe, let isFull): "probe \(probe) is \(isFull ? "" : "no longer ")full"
  case .failureFollows(let probe, let masters, let wait):
    "probe \(probe) has failed on \(masters) masters, so the move waits for \(wait.spelled)"
  case .damped(let times, let time): "lost \(times) times, so failback waits for \(time.spelled)"
  case .addressesDropped(let missing, let node): "\(node) lacks \(missing)"
  case .drainBegan(_, let limit, _): "drains for at most \(limit.readable)"
  case .drainEnded(let end, let finished, let left, _, _):
    "the drain ends, \(finished) finished and \(left) left: \(end)"
  case .rideThrough(let node, let step): "ride-through for \(node): \(text(of: step))"
  case .drainSkipped(let cause, _): "does not drain: \(cause)"
  case .forwardingFailed(let cause, _): "cannot forward: \(cause)"
  }
}

private func text(of step: RideThroughStep) -> String {
  switch step {
  case .began(let time): "provisional for \(time.readable)"
  case .returned(let time): "returned" + (time.map { " after \($0.readable)" } ?? "")
  case .cutOff(let time): "this host was cut off for \(time.readable)"
  case .final(let cause): "final, \(cause.word)"
  }
}
