// For how much of the time a group was answered for, told by journals that know different things.

import Base
import Testing

@testable import Control

@Suite("Availability")
struct AvailabilityTests {
  private let power = OutageCause(.hardware, "the host went down")
  private let silence = OutageCause(.unknown, "alpha fell silent")

  /// What a journal says, by the second at which it says it.
  private func history(_ sightings: (Double, Sighting)...) -> ServiceHistory {
    var history = ServiceHistory()
    for (second, sighting) in sightings { history.take(sighting, at: Self.at(second)) }
    return history
  }

  private static func at(_ second: Double) -> Instant { Instant(nanoseconds: Int64(second * 1_000_000_000)) }

  private func look(_ histories: ServiceHistory..., isComplete: Bool = false) -> Availability {
    Availability(histories, isComplete: isComplete, from: Self.at(0), until: Self.at(100))
  }

  @Test func `a master that died is missed since its last word, not since the verdict`() {
    let backup = history(
      (-10, .held(by: "alpha")),
      (50, .lost("alpha", silence: .milliseconds(180), silence)),
      (50, .taken)
    )
    let found = look(backup)
    #expect(found.unserved == .milliseconds(180) && found.served == .seconds(100) - .milliseconds(180))
    #expect(found.outages.map(\.cause) == [silence] && found.ratio == 0.9982)
    // Losing a node that did not hold the group is no outage.
    #expect(
      look(history((-10, .held(by: "beta")), (50, .lost("alpha", silence: .seconds(1), silence)))).outages.isEmpty
    )
  }

  @Test func `the time in which an unknown host has the VIP is neither service nor an outage`() {
    let found = look(history((-10, .began), (-9, .heldByStranger("02:00:00:00:00:01")), (60, .held(by: "beta"))))
    #expect(found.served == .seconds(40))
    #expect(found.unserved == .zero)
  }

  @Test func `a member of an anycast group is not missed while another serves`() {
    let member = history(
      (-10, .held(by: "alpha")),
      (20, .lost("alpha", silence: .milliseconds(180), silence)),
      (20, .shared),
      (20, .held(by: "beta")),
      (40, .ended(power)),
      (60, .began),
      (61, .shared),
      (61, .taken)
    )
    #expect(look(member).outages.isEmpty)
  }

  @Test func `what nobody looked at is neither service nor an outage`() {
    let alone = history((-5, .taken), (40, .ended(power)), (60, .began), (61, .taken))
    let found = look(alone)
    #expect(found.served == .seconds(79) && found.unknown == .seconds(20))
    // From its start on it had listened for a master in vain.
    #expect(found.outages.map(\.length) == [.seconds(1)] && found.outages.map(\.cause) == [power])
    let other = history((-5, .held(by: "alpha")), (40, .lost("alpha", silence: .zero, silence)), (40.5, .taken))
    let both = look(alone, other, isComplete: true)
    #expect(both.served == .milliseconds(99_500) && both.unknown == .zero)
    // The host's own journal knows why it was silent.
    #expect(both.outages.map(\.cause) == [power])
  }

  @Test func `nobody served while all hosts were down, if these are all`() {
    let (alpha, beta) = (
      history((-5, .taken), (40, .ended(power))), history((-5, .held(by: "alpha")), (40, .ended(power)))
    )
    #expect(look(alpha, beta).unknown == .seconds(60))
    let all = look(alpha, beta, isComplete: true)
    #expect(all.unserved == .seconds(60) && all.outages.map(\.isOpen) == [true])
  }

  @Test func `an agent that begins while another node serves has missed nothing`() {
    #expect(look(history((10, .began), (11, .held(by: "beta")))).served == .seconds(90))
    #expect(look(history((10, .began), (11, .taken))).served == .seconds(89), "a first start is no outage")
  }

  @Test func `nobody holds it, though this node could not either`() {
    let unhealthy = history((-5, .held(by: "alpha")), (50, .vacant(for: .seconds(1))), (60, .held(by: "beta")))
    #expect(look(unhealthy).outages.map(\.length) == [.seconds(11)])
    let released = history((-5, .taken), (50, .released(silence)), (51, .vacant(for: .seconds(1))), (60, .taken))
    #expect(look(released).outages.map(\.length) == [.seconds(10)])
  }

  @Test func `a target leaves a budget`() {
    let found = look(history((-5, .taken), (50, .released(silence)), (50.5, .taken)))
    #expect((found.budget(for: 0.99) - .seconds(1)).nanoseconds.magnitude < 10)
    #expect(Availability([], isComplete: true, from: Self.at(0), until: Self.at(1)).ratio == nil)
  }
}
