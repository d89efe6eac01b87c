// In some histories nodes ping the VIPs, and some cuts stop heartbeats only. Drawn from dice of its own, so that the rest of a history
// is as it would be without.

import Base

/// Adds pings and blocked heartbeats to a history.
enum BlockedHeartbeats {
  /// Changes a scenario that has ended in a calm.
  static func draw(into scenario: inout Scenario) {
    var dice = Dice(seed: scenario.seed, for: "blocked heartbeats")
    guard dice.chance(0.35) else { return }
    scenario.plan.pingsVIP = true
    scenario.commands = scenario.commands.map { command in
      guard case .cut(let some, let others, nil, let bothWays) = command, dice.chance(0.6) else { return command }
      return .block(some, others, bothWays: bothWays)
    }
    guard dice.chance(0.3) else { return }
    // Reloads may have doubled it.
    let interval: Duration = scenario.plan.interval * 2
    let hosts: [Int] = Array(0..<scenario.plan.nodes)
    let host: Int = dice.pick(hosts, else: 0)
    let block: Command = .block(dice.chance(0.7) ? [host] : hosts, hosts, bothWays: dice.chance(0.7))
    scenario.commands += [.advance(BlockedCheck.quiet(at: interval)), block, .advance(interval * 4)]
    if dice.chance(0.5) {
      scenario.commands += [
        dice.pick([.powerOff(host), .crash(host), .stop(host)], else: .heal), .advance(interval * 4),
      ]
    }
    let patience: Duration = .seconds(30) + interval * 30 + scenario.plan.preemptDelay
    scenario.commands += [.calm, .await(.settled(best: true), within: patience)]
  }
}
