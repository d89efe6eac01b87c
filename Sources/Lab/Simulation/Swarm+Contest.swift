// Where votes are hardest to count: two hosts that do not hear each other want the same group, and the voters hear now the one, now the
// other. Of what they say, the answers may get through and the reports not, as when one of a heartbeat's many datagrams is lost.

import Base
import Heartbeats

extension Swarm {
  /// Puts a contest at the beginning of some histories with voters; drawn from dice of its own.
  mutating func drawContest() {
    var own = Dice(seed: scenario.seed, for: "contest")
    guard climate == .quorum, !plan.isMixed, own.chance(0.3) else { return }
    scenario.plan.hasHooks = own.chance(0.5)
    var contest: [Command] = [.cut([0], [1], path: nil, bothWays: true)]
    for host in (0..<plan.nodes).shuffled(using: &own) {
      // A hook lets time pass between the votes and the promotion.
      if plan.hasHooks, own.chance(0.5) { contest.append(.hooks(host, .quick(Plan.hookTimeout.scaled(by: 0.9)))) }
      contest.append(.start(host))
    }
    contest.append(.advance(plan.interval * 2))
    for _ in 0..<own.number(4...24) {
      let (rival, voter) = (own.number(0...1), own.number(2...plan.nodes - 1))
      for (from, to) in [(rival, voter), (voter, rival)] {
        var weather = Weather()
        weather.largest = own.pick([nil, nil, Heartbeat.emptySize, 1], else: nil)
        contest.append(.weather(from: from, to: to, path: nil, weather))
      }
      contest.append(.advance(own.span(.zero...plan.interval * 3).rounded))
    }
    contest += [.weather(from: nil, to: nil, path: nil, Weather()), .heal, .advance(plan.interval * 4)]
    let start = scenario.commands.firstIndex { if case .start = $0 { true } else { false } }
    scenario.commands.insert(contentsOf: contest, at: start ?? 0)
  }
}
