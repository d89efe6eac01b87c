// A virtual router as a timetable: what it hears at which millisecond, and what follows.

import Base
import Testing

@testable import VRRP

/// What happens to a router of priority 100 at 10.0.0.5, and what is to come of it.
private enum Step {
  case listen(at: Int64)
  /// An advertisement of this priority from 10.0.0.x.
  case hear(UInt8, from: UInt32, every: Int64 = 1000, at: Int64, Meaning)
  case becomeMaster(at: Int64)
  /// It is a backup that takes over then.
  case takesOver(at: Int64, VirtualRouter.Cause)
  /// It is a master that advertises then and not a millisecond before.
  case advertises(at: Int64)

  typealias Meaning = VirtualRouter.Meaning?
}

private struct Timetable: CustomTestStringConvertible {
  let testDescription: String
  var version = Advertisement.Version.v3
  var preempts = true
  let steps: [Step]

  init(_ name: String, version: Advertisement.Version = .v3, preempts: Bool = true, _ steps: [Step]) {
    (testDescription, self.version, self.preempts, self.steps) = (name, version, preempts, steps)
  }
}

private func host(_ number: UInt32) -> IPAddress { IPAddress(v4: 0x0a00_0000 + number) }

private func instant(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

struct VirtualRouterTests {
  // The skew of priority 100 is 156/256 of the interval: 609.375 ms of a second.
  @Test(arguments: [
    Timetable(
      "nobody is there",
      [.listen(at: 0), .takesOver(at: 3610, .silence(of: nil, for: .milliseconds(3610))), .becomeMaster(at: 3610)]
        + [.advertises(at: 3610), .advertises(at: 4610), .advertises(at: 5610)]
    ),
    Timetable(
      "a better master falls silent",
      [
        .listen(at: 0), .hear(200, from: 1, at: 900, .followed), .hear(200, from: 1, at: 1900, .followed),
        .takesOver(at: 5510, .silence(of: host(1), for: .milliseconds(3610))),
      ]
    ),
    Timetable(
      "a master's interval is adopted",
      [
        .listen(at: 0), .hear(200, from: 1, every: 100, at: 900, .followed),
        .takesOver(at: 1261, .silence(of: host(1), for: .milliseconds(361))),
      ]
    ),
    Timetable(
      "version 2 has a skew of its own",
      version: .v2,
      [
        .listen(at: 0), .hear(200, from: 1, every: 2000, at: 900, .followed),
        .takesOver(at: 7510, .silence(of: host(1), for: .milliseconds(6610))),
      ]
    ),
    Timetable(
      "a master stops",
      [
        .listen(at: 0), .hear(200, from: 1, at: 900, .followed), .hear(0, from: 1, at: 1000, .noted),
        .takesOver(at: 1610, .stop(of: host(1))),
      ]
    ),
    Timetable(
      "somebody else stops",
      [
        .listen(at: 0), .hear(200, from: 1, at: 900, .followed), .hear(0, from: 2, at: 1000, .noted),
        .takesOver(at: 4510, .silence(of: host(1), for: .milliseconds(3610))),
      ]
    ),
    Timetable(
      "a lesser master is taken over from",
      [
        .listen(at: 0), .hear(50, from: 1, at: 1000, .noted), .hear(50, from: 1, at: 2000, .noted),
        .hear(50, from: 1, at: 3000, .noted), .takesOver(at: 3610, .precedence(over: host(1))),
        .becomeMaster(at: 3610), .advertises(at: 3610),
      ]
    ),
    Timetable(
      "a lesser master that stops is taken over from sooner",
      [
        .listen(at: 0), .hear(50, from: 1, at: 1000, .noted), .hear(0, from: 1, at: 1100, .noted),
        .takesOver(at: 1710, .stop(of: host(1))),
      ]
    ),
    Timetable(
      "a lesser master stays without preemption",
      preempts: false,
      [
        .listen(at: 0), .hear(50, from: 1, at: 3000, .followed),
        .takesOver(at: 6610, .silence(of: host(1), for: .milliseconds(3610))),
      ]
    ),
    Timetable(
      "an equal master stays",
      [
        .listen(at: 0), .hear(100, from: 1, at: 3000, .followed),
        .takesOver(at: 6610, .silence(of: host(1), for: .milliseconds(3610))),
      ]
    ),
    Timetable(
      "a better master turns up",
      [.becomeMaster(at: 0), .advertises(at: 0), .hear(101, from: 1, at: 500, .outranked)]
        + [.takesOver(at: 4110, .silence(of: host(1), for: .milliseconds(3610)))]
    ),
    Timetable(
      "the owner of the addresses turns up",
      [.becomeMaster(at: 0), .advertises(at: 0), .hear(255, from: 1, at: 500, .outranked)]
    ),
    Timetable(
      "of two equal masters the greater address stays",
      [
        .becomeMaster(at: 0), .advertises(at: 0), .hear(100, from: 4, at: 500, .rival), .advertises(at: 500),
        .advertises(at: 1500), .hear(100, from: 6, at: 1600, .outranked),
      ]
    ),
    Timetable(
      "a master that hears another one stop says that it is there",
      [.becomeMaster(at: 0), .advertises(at: 0), .hear(0, from: 6, at: 300, .noted), .advertises(at: 300)]
    ),
  ])
  private func `a router follows its timetable`(_ timetable: Timetable) {
    var settings = RouterSettings(number: 51)
    settings.version = timetable.version
    var router = VirtualRouter(settings)
    for step in timetable.steps {
      switch step {
      case .listen(let time): router.listen(at: instant(time))
      case .becomeMaster(let time): router.becomeMaster(at: instant(time))
      case .hear(let priority, let sender, let interval, let time, let meaning):
        let advertisement = Advertisement(
          version: timetable.version,
          router: 51,
          priority: priority,
          interval: .milliseconds(interval),
          addresses: [host(100)]
        )
        let heard = router.hear(
          advertisement,
          from: host(sender),
          to: host(5),
          priority: 100,
          preempts: timetable.preempts,
          at: instant(time)
        )
        #expect(heard == meaning)
      case .takesOver(let time, let cause):
        let end = router.masterDownAt(priority: 100)
        #expect(end.map { (instant(time - 1)...instant(time)).contains($0) } == true, "\(String(describing: end))")
        #expect(router.cause(at: instant(time)) == cause)
      case .advertises(let time):
        let isDue = [time - 1, time].map { router.takeDue(at: instant($0)) }
        #expect(isDue == [false, true])
      }
    }
  }

  @Test func `who stops says so as long as the others may take it for the master`() {
    var router = VirtualRouter(RouterSettings(number: 51))
    let isTold = router.stop(at: instant(0))
    #expect(!isTold)
    for (pause, isTold) in [(2999, true), (3000, false)] as [(Int64, Bool)] {
      router.becomeMaster(at: instant(0))
      _ = router.takeDue(at: instant(0))
      let answer = router.stop(at: instant(pause))
      #expect(answer == isTold)
      #expect(router.state == .idle)
    }
  }

  @Test func `a better priority waits for a shorter time`() {
    var router = VirtualRouter(RouterSettings(number: 51))
    router.listen(at: instant(0))
    #expect(router.masterDownAt(priority: 254) == Instant(nanoseconds: 3_007_812_500))
    #expect(router.masterDownAt(priority: 1) == Instant(nanoseconds: 3_996_093_750))
  }

  @Test func `what does not belong to the router is not taken`() {
    var settings = RouterSettings(number: 51)
    settings.version = .v2
    settings.password = Password("secret")
    settings.peers = [host(1)]
    var advertisement = Advertisement(
      version: .v2,
      router: 51,
      priority: 100,
      interval: .seconds(1),
      addresses: [host(100)],
      password: Password("secret")
    )
    #expect(settings.mismatch(of: advertisement, from: host(1)) == nil)
    #expect(settings.mismatch(of: advertisement, from: host(2)) == .stranger)
    advertisement.interval = .seconds(2)
    #expect(settings.mismatch(of: advertisement, from: host(1)) == .interval(.seconds(2)))
    advertisement.password = Password("Secret")
    #expect(settings.mismatch(of: advertisement, from: host(1)) == .password)
    advertisement.version = .v3
    #expect(settings.mismatch(of: advertisement, from: host(1)) == .version(.v3))
  }
}
