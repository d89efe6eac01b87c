// How many echo requests the pings of many groups cost, and which VIPs they answer for.

import Base
import Election
import Settings
import Testing

@testable import Agent

@Suite("Echoes that groups share")
struct SharedEchoesTests {
  /// Six VIPs that resolve to one host, each pinged every 100 ms, out of step.
  private struct Stage {
    var echoes = SharedEchoes()
    var requests = 0
    /// The longest time in which each VIP had no answer, in milliseconds.
    var gaps = [Int](repeating: 0, count: 6)
    private var answeredAt = [Int](repeating: 0, count: 6)

    static func instant(_ milliseconds: Int) -> Instant { Instant(nanoseconds: Int64(milliseconds) * 1_000_000) }

    static func question(_ vip: Int, at time: Int, since: Int, roundTrip: Int = 0) -> PingExchange.Question {
      PingExchange.Question(
        group: WireID(name: "web\(vip)"),
        address: VirtualAddress(address: IPAddress(v4: UInt32(vip)), prefixLength: 24, interface: "eth0"),
        virtualMAC: nil,
        port: PingExchange.Port(index: 2, hardwareAddress: .zero, addresses: []),
        askedAt: instant(time),
        echoSince: instant(since),
        roundTrip: .milliseconds(roundTrip)
      )
    }

    mutating func run(for milliseconds: Int, answers: (_ vip: Int, _ time: Int) -> Bool) {
      for time in 0..<milliseconds where time % 100 < 60 && time % 10 == 0 {
        let vip = time % 100 / 10
        let question = Self.question(vip, at: time, since: max(0, time - 500))
        switch echoes.ask(question, at: Self.instant(time)) {
        case .answered: answeredAt[vip] = time
        case .send(let targets):
          requests += targets.count
          for target in targets where answers(Int(target.number), time) {
            for answered in echoes.hearEcho(of: target, sentAt: Self.instant(time)) {
              answeredAt[Int(answered.address.address.number)] = time
            }
          }
        }
        gaps[vip] = max(gaps[vip], time - answeredAt[vip])
      }
    }
  }

  @Test func `six groups cost two echoes a second`() {
    var stage = Stage()
    stage.run(for: 10_000) { _, _ in true }
    #expect(stage.requests <= 21 && stage.gaps.allSatisfy { $0 == 0 })
  }

  @Test func `a limit of one echo a second leaves no VIP unanswered until a takeover`() {
    var (stage, nextToken) = (Stage(), 0)
    stage.run(for: 20_000) { _, time in
      guard time >= nextToken else { return false }
      nextToken = time + 1000
      return true
    }
    #expect(stage.gaps.allSatisfy { .milliseconds($0) < Timing.echoTimeout - Timing.echoAge })
  }

  @Test(arguments: 0..<6)
  func `a released VIP that a switch still resolves is found, and only that one`(released: Int) {
    var stage = Stage()
    stage.run(for: 10_000) { vip, time in vip != released || time < 2000 }
    #expect(stage.gaps.indices.filter { stage.gaps[$0] > 300 } == [released])
    #expect(stage.gaps[released] > 4000)
  }

  @Test func `an echo from before the end of the lease answers no later ping`() {
    var echoes = SharedEchoes()
    let vip = IPAddress(v4: 1)
    #expect(echoes.ask(Stage.question(1, at: 0, since: 0), at: Stage.instant(0)) == .send([vip]))
    #expect(echoes.ask(Stage.question(1, at: 30, since: 30), at: Stage.instant(30)) == .send([vip]))
    #expect(echoes.hearEcho(of: vip, sentAt: Stage.instant(0)).isEmpty)
    #expect(echoes.hearEcho(of: vip, sentAt: Stage.instant(30)).count == 1)
  }

  @Test func `a request is not repeated while its echo may be on the way`() {
    var echoes = SharedEchoes()
    let outcomes = [0, 50, 120].map {
      echoes.ask(Stage.question(1, at: $0, since: 0, roundTrip: 80), at: Stage.instant($0))
    }
    #expect(outcomes == [.send([IPAddress(v4: 1)]), .send([]), .send([IPAddress(v4: 1)])])
  }
}
