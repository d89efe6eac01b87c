// Which heartbeats a session accepts, from when on, and which count as new.

import Base
import Simulation
import Testing

@testable import Election
@testable import Heartbeats

private func at(_ span: Duration) -> Instant { Instant(nanoseconds: 0) + span }

@Suite("Session")
final class SessionTests {
  private var dice = Dice(seed: 1)
  private var session = PeerSession(node: 1, id: WireID(name: "b"), paths: 1, interval: .milliseconds(100))

  private func receive(_ heartbeat: Heartbeat, at span: Duration) -> PeerSession.Reception {
    session.receive(heartbeat, ownBootID: 9, at: at(span), isPrompt: true)
  }

  /// Admits the incarnation 1 with its first heartbeat, sent and received at 1 s.
  private func admit(flags: Heartbeat.Flags = []) {
    let nonce = session.admissionChallenge(at: at(.seconds(1)), using: &dice)
    let first = heartbeat(1, sentAt: .seconds(1), response: nonce, flags: flags)
    #expect(receive(first, at: .seconds(1)) == .admitted(hasRestarted: false))
  }

  @Test("an incarnation is admitted by the answer to a nonce that was drawn here, once")
  func admission() {
    #expect(receive(heartbeat(1, sentAt: .zero), at: .zero) == .unadmitted)
    #expect(receive(heartbeat(1, sentAt: .zero, response: 0), at: .zero) == .unadmitted)
    admit()
    let nonce = session.admissionChallenge(at: at(.seconds(3)), using: &dice)
    let second = heartbeat(1, sentAt: .seconds(3), boot: 2, response: nonce)
    #expect(receive(second, at: .seconds(3)) == .admitted(hasRestarted: true))
    // What the first one answered, and what the second did, cannot be had again.
    #expect(receive(heartbeat(1, sentAt: .seconds(1), response: nonce), at: .seconds(3)) == .replayed)
    #expect(receive(second, at: .seconds(3)) == .replayed)
  }

  @Test("what was written to an earlier incarnation of this node proves nothing")
  func earlierIncarnation() {
    admit()
    #expect(receive(heartbeat(2, sentAt: .seconds(1), to: 8), at: .seconds(1)) == .unadmitted)
    #expect(receive(heartbeat(2, sentAt: .seconds(1)), at: .seconds(1)) == .accepted(isNewest: true))
  }

  @Test("each number counts once, in any order within the window")
  func window() {
    admit()
    for sequence in [5, 3, 4, 2, 130] as [UInt64] {
      #expect(receive(heartbeat(sequence, sentAt: .seconds(1)), at: .seconds(1)) == .accepted(isNewest: true))
    }
    #expect(session.paths[0].received == 6)
    for sequence in [2, 3, 4, 5, 130] as [UInt64] {
      #expect(receive(heartbeat(sequence, sentAt: .seconds(1)), at: .seconds(1)) == .replayed)
    }
    // What lies before the window is not known to be new.
    #expect(receive(heartbeat(200, sentAt: .seconds(1)), at: .seconds(1)) == .accepted(isNewest: true))
    #expect(receive(heartbeat(70, sentAt: .seconds(1)), at: .seconds(1)) == .replayed)
  }

  @Test("what was said earlier never overrules what was said later")
  func content() {
    admit()
    #expect(receive(heartbeat(3, sentAt: .milliseconds(1200)), at: .milliseconds(1200)) == .accepted(isNewest: true))
    #expect(receive(heartbeat(2, sentAt: .milliseconds(1100)), at: .milliseconds(1210)) == .accepted(isNewest: false))
  }

  @Test("a suspect that answers was a close call, unless this agent was away itself")
  func closeCalls() {
    admit()
    _ = session.judge(at: at(.milliseconds(1150)))
    #expect(receive(heartbeat(2, sentAt: .milliseconds(1100)), at: .milliseconds(1160)) == .accepted(isNewest: true))
    let share = session.closeCalls.longest(at: at(.milliseconds(1160)))
    #expect(session.closeCalls.count == 1 && share > 0.5 && share < 1, "\(share)")
    _ = session.judge(at: at(.seconds(5)))
    let late = heartbeat(3, sentAt: .milliseconds(4990))
    _ = session.receive(late, ownBootID: 9, at: at(.seconds(5)), isPrompt: false)
    #expect(session.closeCalls.count == 1)
  }

  @Test("a gap is loss, unless this agent was stalled meanwhile", arguments: [30, 127, 128, 500] as [UInt64])
  func gapInOwnStall(gap: UInt64) {
    func path(isPrompt: Bool, pause: Duration) -> PathStatistics {
      var path = PathStatistics()
      path.record(heartbeat(1, sentAt: .zero), at: at(.zero))
      path.record(heartbeat(1 + gap, sentAt: pause), at: at(pause), isPrompt: isPrompt)
      return path
    }
    #expect(path(isPrompt: true, pause: .seconds(3)).lossInward > 0.9)
    #expect(path(isPrompt: false, pause: .milliseconds(100)).lossInward > 0.9)
    var stalled = path(isPrompt: false, pause: .seconds(3))
    // The skipped heartbeats neither vouch for the path nor become replays.
    #expect(stalled.lossInward == 0 && stalled.challengeFailure > 0.5 && stalled.isFresh(gap))
    stalled.record(heartbeat(5 + gap, sentAt: .seconds(4)), at: at(.seconds(4)))
    #expect(stalled.lossInward >= 0.5)
  }

  @Test("the worst close call is forgotten after two windows")
  func forgottenCloseCalls() {
    var calls = CloseCalls()
    let window = CloseCalls.window
    #expect(calls.longest(at: at(.zero)) == 0)
    func note(_ percent: Int, at span: Duration) {
      calls.note(CloseCall(silence: .milliseconds(percent), detectionTime: .milliseconds(100)), at: at(span))
    }
    for percent in [90, 70] { note(percent, at: .zero) }
    note(80, at: window)
    #expect(calls.longest(at: at(window)) == 0.9 && calls.longest(at: at(window * 2)) == 0.8)
    #expect(calls.longest(at: at(window * 3)) == 0 && calls.count == 3)
  }

  @Test("a heartbeat that was held back has to be confirmed by an answer")
  func heldBack() {
    admit()
    #expect(receive(heartbeat(2, sentAt: .milliseconds(1100)), at: .milliseconds(2050)) == .accepted(isNewest: true))
    #expect(receive(heartbeat(3, sentAt: .milliseconds(1200)), at: .milliseconds(2300)) == .unadmitted)
    let nonce = session.admissionChallenge(at: at(.seconds(60)), using: &dice)
    #expect(receive(heartbeat(4, sentAt: .seconds(50)), at: .seconds(60)) == .unadmitted)
    let answer = heartbeat(5, sentAt: .seconds(50), response: nonce)
    #expect(receive(answer, at: .seconds(60)) == .accepted(isNewest: true))
    let next = heartbeat(6, sentAt: .milliseconds(50_100))
    #expect(receive(next, at: .milliseconds(60_100)) == .accepted(isNewest: true))
  }

  @Test("an incarnation that was replaced is not asked, unless its successor falls silent")
  func former() {
    admit()
    let nonce = session.admissionChallenge(at: at(.seconds(3)), using: &dice)
    _ = receive(heartbeat(1, sentAt: .seconds(3), boot: 2, response: nonce), at: .seconds(3))
    let recording = heartbeat(2, sentAt: .seconds(1))
    #expect(session.refusal(of: recording.header, at: at(.seconds(3))) == .replayed)
    #expect(receive(recording, at: .seconds(3)) == .replayed)
    session.left(at: at(.seconds(3)))
    #expect(receive(recording, at: .seconds(3)) == .unadmitted)
  }

  @Test("who answers shows that whoever spoke in its name before is a recording")
  func recording() {
    admit()
    let recording = heartbeat(7, sentAt: .seconds(9), boot: 3)
    #expect(receive(recording, at: .seconds(2)) == .unadmitted)
    let nonce = session.admissionChallenge(at: at(.seconds(2)), using: &dice)
    #expect(receive(heartbeat(2, sentAt: .seconds(2), response: nonce), at: .seconds(2)) == .accepted(isNewest: true))
    #expect(receive(recording, at: .seconds(2)) == .replayed)
  }

  @Test("whoever knocks, one challenge goes out in a span, and what comes meanwhile is refused by its header")
  func budget() {
    admit()
    let recording = heartbeat(7, sentAt: .seconds(9), boot: 3)
    #expect(session.refusal(of: recording.header, at: at(.seconds(2))) == nil)
    let (first, second) = (session.takeChallenge(at: at(.seconds(2))), session.takeChallenge(at: at(.seconds(2))))
    #expect(first && !second)
    #expect(session.refusal(of: recording.header, at: at(.seconds(2))) == .unadmitted)
    let answer = heartbeat(7, sentAt: .seconds(9), boot: 3, response: 1)
    #expect(session.refusal(of: answer.header, at: at(.seconds(2))) == nil)
    let third = session.takeChallenge(at: at(.seconds(2) + session.timing.challengeSpacing))
    #expect(third)
  }

  @Test("an obituary counts once, and although a challenge was sent after it was written")
  func obituary() {
    admit()
    _ = receive(heartbeat(2, sentAt: .milliseconds(1200)), at: .milliseconds(1200))
    let obituary = heartbeat(2, sentAt: .milliseconds(1100), flags: .obituary)
    #expect(session.refusal(of: obituary.header, at: at(.milliseconds(1210))) == nil)
    #expect(receive(obituary, at: .milliseconds(1210)) == .obituary)
    #expect(receive(heartbeat(3, sentAt: .milliseconds(1220)), at: .milliseconds(1220)) == .accepted(isNewest: true))
    #expect(receive(obituary, at: .milliseconds(1230)) == .replayed)
  }

  @Test("an obituary with a number from before all that was heard is no heartbeat that has arrived")
  func obituaryOfLongAgo() {
    let nonce = session.admissionChallenge(at: at(.seconds(1)), using: &dice)
    let first = heartbeat(9, sentAt: .seconds(1), response: nonce)
    #expect(receive(first, at: .seconds(1)) == .admitted(hasRestarted: false))
    let obituary = heartbeat(2, sentAt: .milliseconds(1100), flags: .obituary)
    #expect(receive(obituary, at: .milliseconds(1110)) == .obituary)
    // Less than none would end the agent, which tells the peer.
    #expect(session.paths[0].lossInward == 0)
  }

  @Test("a peer that is heard again after it was given up is deaf from then on, and not from before")
  func deafness() {
    admit()
    #expect(session.report?.oneWaySince == at(.seconds(1)))
    _ = receive(heartbeat(2, sentAt: .milliseconds(1100)), at: .milliseconds(1100))
    #expect(session.report?.oneWaySince == at(.seconds(1)))
    while let deadline = session.nextDeadline { _ = session.judge(at: deadline) }
    #expect(!session.isAlive)
    _ = receive(heartbeat(3, sentAt: .seconds(4)), at: .seconds(4))
    #expect(session.report?.oneWaySince == at(.seconds(4)))
  }

  @Test("a silent peer whose host was set back counts anew, and is heard once it has proven itself")
  func setBack() {
    admit()
    for sequence in 2...9 as ClosedRange<UInt64> {
      _ = receive(heartbeat(sequence, sentAt: .seconds(1)), at: .seconds(1))
    }
    // While it is heard, a number that was had is a replay.
    #expect(receive(heartbeat(3, sentAt: .seconds(1)), at: .seconds(1)) == .replayed)
    var now = Duration.seconds(1)
    while session.isAlive {
      now = session.nextDeadline.map { $0 - at(.zero) } ?? now
      _ = session.judge(at: at(now))
    }
    let early = Duration.milliseconds(500)
    #expect(receive(heartbeat(3, sentAt: early), at: now) == .unadmitted)
    let nonce = session.admissionChallenge(at: at(now), using: &dice)
    #expect(receive(heartbeat(4, sentAt: early, response: nonce), at: now) == .admitted(hasRestarted: false))
    #expect(receive(heartbeat(5, sentAt: early), at: now) == .accepted(isNewest: true))
    #expect(receive(heartbeat(4, sentAt: early, response: nonce), at: now) == .replayed)
  }

  @Test("nothing that follows a farewell brings a peer back, but its next incarnation does")
  func shutdownNotice() {
    admit()
    _ = receive(heartbeat(3, sentAt: .milliseconds(1100)), at: .milliseconds(1100))
    session.left(at: at(.milliseconds(1100)))
    #expect(receive(heartbeat(2, sentAt: .milliseconds(1090)), at: .milliseconds(1110)) == .replayed)
    #expect(!session.isAlive)
    let nonce = session.admissionChallenge(at: at(.seconds(2)), using: &dice)
    let next = heartbeat(1, sentAt: .seconds(2), boot: 2, response: nonce)
    #expect(receive(next, at: .seconds(2)) == .admitted(hasRestarted: true))
    #expect(session.isAlive)
  }

  @Test("one that goes on after its farewell has to answer for itself")
  func shutdownNoticeRevoked() {
    admit()
    session.left(at: at(.milliseconds(1100)))
    #expect(receive(heartbeat(2, sentAt: .milliseconds(1200)), at: .milliseconds(1200)) == .unadmitted)
    let nonce = session.admissionChallenge(at: at(.milliseconds(1200)), using: &dice)
    let answer = heartbeat(3, sentAt: .milliseconds(1201), response: nonce)
    #expect(receive(answer, at: .milliseconds(1201)) == .accepted(isNewest: true))
    #expect(session.isAlive)
  }

  @Test("a clock that was far ahead for one heartbeat does not make all later ones old")
  func clockAhead() {
    admit()
    _ = receive(heartbeat(2, sentAt: .seconds(1 << 32)), at: .milliseconds(1100))
    #expect(receive(heartbeat(3, sentAt: .milliseconds(1200)), at: .milliseconds(1200)) == .unadmitted)
    let nonce = session.admissionChallenge(at: at(.milliseconds(1200)), using: &dice)
    let answer = heartbeat(4, sentAt: .milliseconds(1201), response: nonce)
    #expect(receive(answer, at: .milliseconds(1201)) == .accepted(isNewest: true))
    #expect(receive(heartbeat(5, sentAt: .milliseconds(1300)), at: .milliseconds(1300)) == .accepted(isNewest: true))
  }

  @Test("a verdict that is due while this agent is late is put off by one challenge, and only once")
  func late() {
    admit()
    for sequence in 2...130 as ClosedRange<UInt64> {
      _ = receive(heartbeat(sequence, sentAt: .seconds(1)), at: .seconds(1))
    }
    var now = Duration.milliseconds(1150)
    while session.nextDeadline.map({ $0 < at(.milliseconds(1181)) }) ?? false {
      #expect(session.judge(at: at(now)) == .challenge)
      now = (session.nextDeadline ?? at(now)) - at(.zero)
    }
    #expect(session.judge(at: at(now + .milliseconds(50))) == .challenge)
    now = (session.nextDeadline ?? at(now)) - at(.zero)
    guard case .dead = session.judge(at: at(now + .milliseconds(50))) else {
      Issue.record("\(session.liveness)")
      return
    }
  }

  @Test(
    "a claim is answered by a node that has heard it, and by any later report of one that does not hear this node",
    arguments: [
      (isTwoWay: true, hears: true, claim: 1000, isAnswered: true),
      (isTwoWay: true, hears: false, claim: 500, isAnswered: false),
      // That was the answer to an earlier one, which was dropped.
      (isTwoWay: true, hears: true, claim: 1001, isAnswered: false),
      (isTwoWay: false, hears: false, claim: 2000, isAnswered: true),
      (isTwoWay: false, hears: true, claim: 2001, isAnswered: false),
    ]
  )
  func claim(isTwoWay: Bool, hears: Bool, claim: Int, isAnswered: Bool) {
    admit(flags: isTwoWay ? .hearsReceiver : [])
    var peer = PeerRecord()
    peer.record = GroupRecord(
      id: WireID(name: "web"),
      state: .backup,
      term: 1,
      priority: 100,
      effectivePriority: 100,
      isEligible: true,
      hearsClaim: hears
    )
    if let record = peer.record {
      _ = peer.note(record, said: at(.nanoseconds(2000)), answering: at(.nanoseconds(1000)), under: nil)
    }
    #expect(peer.hasAnswered(claimOf: at(.nanoseconds(claim)), PeerStatus(session)) == isAnswered)
  }
}

@Suite("Admission")
struct AdmissionTests {
  @Test("one nonce stands for a second, and an answer to it counts for two, unless it was answered before")
  func nonce() {
    var (admission, dice) = (Admission(), Dice(seed: 1))
    let first = admission.challenge(at: at(.zero), using: &dice)
    #expect(admission.challenge(at: at(.milliseconds(999)), using: &dice) == first)
    let answer = heartbeat(1, sentAt: .zero, response: first)
    #expect(admission.isAnswered(by: answer, at: at(.milliseconds(1999))))
    #expect(!admission.isAnswered(by: answer, at: at(.seconds(2))))
    #expect(!admission.isAnswered(by: heartbeat(1, sentAt: .zero, response: first &+ 1), at: at(.zero)))
    admission.close()
    #expect(!admission.isAnswered(by: answer, at: at(.zero)))
    #expect(admission.challenge(at: at(.seconds(1)), using: &dice) != first)
  }
}

@Suite("How far our clock is ahead")
struct ClockLeadTests {
  @Test("the least lead is due to the clocks, and it grows by what two clocks may differ")
  func least() {
    let first = ClockLead(after: nil, heartbeat(1, sentAt: .seconds(1)), isAnswer: true, at: at(.seconds(11)))
    #expect(first.least == .seconds(10))
    let slow = ClockLead(after: first, heartbeat(2, sentAt: .seconds(2)), isAnswer: true, at: at(.milliseconds(12_500)))
    #expect(slow.least == .milliseconds(10_015))
    let quick = ClockLead(after: slow, heartbeat(3, sentAt: .seconds(3)), isAnswer: true, at: at(.milliseconds(12_900)))
    #expect(quick.least == .milliseconds(9900))
  }

  @Test("a clock that leaps ahead shows that ours stood still, as no delay can; a delay shows nothing")
  func standstill() {
    let lead = ClockLead(
      after: nil,
      answer(sentAt: .seconds(1), echo: .milliseconds(980)),
      isAnswer: true,
      at: at(.seconds(1))
    )
    let shown = { (sentAt: Duration, now: Duration) in
      lead.standstill(shownBy: heartbeat(2, sentAt: sentAt), at: at(now))
    }
    #expect(shown(.milliseconds(1100), .milliseconds(1100)) <= .zero)
    #expect(shown(.milliseconds(1100), .seconds(5)) <= .zero)
    // What a round trip and the drift may explain does not count.
    #expect(shown(.milliseconds(6100), .milliseconds(1100)) == .milliseconds(4979))
  }

  @Test("nothing is certain before a round trip was measured, nor after our clock has stood still")
  func uncertain() {
    var lead = ClockLead(after: nil, heartbeat(1, sentAt: .seconds(1)), isAnswer: true, at: at(.seconds(1)))
    #expect(lead.standstill(shownBy: heartbeat(2, sentAt: .seconds(9)), at: at(.seconds(2))) == .zero)
    let echo = answer(sentAt: .seconds(2), echo: .milliseconds(1990))
    lead = ClockLead(after: lead, echo, isAnswer: false, at: at(.seconds(2)))
    #expect(lead.standstill(shownBy: heartbeat(2, sentAt: .seconds(9)), at: at(.seconds(3))) == .zero)
    lead = ClockLead(after: lead, echo, isAnswer: true, at: at(.seconds(2)))
    #expect(lead.standstill(shownBy: heartbeat(2, sentAt: .seconds(9)), at: at(.seconds(3))) > .seconds(5))
    lead.forgetCertainty()
    #expect(lead.standstill(shownBy: heartbeat(2, sentAt: .seconds(9)), at: at(.seconds(3))) == .zero)
  }

  private func answer(sentAt: Duration, echo: Duration) -> Heartbeat {
    var answer = heartbeat(1, sentAt: sentAt)
    answer.echo = echo.nanoseconds
    return answer
  }

  @Test(
    "a heartbeat is recent if it is certain not to be too old; after a long silence nothing is certain",
    arguments: [(0, 1, true), (1010, 1, true), (1011, 1, false), (0, 25, true), (0, 26, false)]
  )
  func recency(age: Int, silence: Int, isRecent: Bool) {
    let lead = ClockLead(after: nil, heartbeat(1, sentAt: .seconds(1)), isAnswer: true, at: at(.seconds(1)))
    let now = Duration.seconds(1 + silence)
    let next = heartbeat(2, sentAt: now - .milliseconds(age))
    #expect(lead.isRecent(next, within: .seconds(1), at: at(now)) == isRecent)
  }
}
