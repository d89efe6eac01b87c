// A peer that did not run looks different from heartbeats that were lost or late.

import Base
import Testing

@testable import Heartbeats

extension ContactWatch {
  /// All times are in milliseconds, and the echoed heartbeat took no time.
  fileprivate mutating func hear(at time: Int, echo: Int, lost: Int = 0, hearsUs: Bool = true) -> Evidence {
    var beat = heartbeat(1, sentAt: .milliseconds(time), flags: hearsUs ? [.hearsReceiver] : [])
    beat.echo = Int64(echo) * 1_000_000
    beat.echoAge = UInt32(time - echo) * 1000
    return note(beat, lost: lost, interval: .milliseconds(100))
  }
}

@Suite struct ContactWatchTests {
  @Test func `a peer that wakes up has neither lost nor missed anything`() {
    var watch = ContactWatch()
    let evidence = [(1000, 950), (2500, 950), (2600, 2550)].map { watch.hear(at: $0.0, echo: $0.1) }
    #expect(evidence.allSatisfy { $0 == ContactWatch.Evidence() })
  }

  @Test(arguments: [(2000, 900), (1050, 50)])
  func `lost heartbeats count for no longer than the clock of the peer ran`(time: Int, expected: Int) {
    var watch = ContactWatch()
    _ = watch.hear(at: 1000, echo: 950)
    let evidence = watch.hear(at: time, echo: 950, lost: 9)
    #expect(evidence.sentInVain == .milliseconds(expected))
  }

  @Test(arguments: [(1200, true, [Int]()), (1200, false, [200]), (1800, true, [800])])
  func `an echo that grew old counts once it is renewed`(end: Int, hearsUs: Bool, expected: [Int]) {
    var watch = ContactWatch()
    var evidence = stride(from: 1000, through: end, by: 100).map { watch.hear(at: $0, echo: 1000, hearsUs: hearsUs) }
    evidence += [100, 200].map { watch.hear(at: end + $0, echo: end + $0) }
    let stalls = evidence.compactMap(\.unheard)
    #expect(stalls == expected.map { Duration.milliseconds($0) })
  }

  @Test func `an old echo on one path does not count while another works`() {
    var watch = ContactWatch()
    let evidence = stride(from: 1000, through: 2000, by: 100).flatMap {
      [watch.hear(at: $0, echo: 1000), watch.hear(at: $0, echo: $0)]
    }
    #expect(evidence.allSatisfy { $0.unheard == nil })
  }
}
