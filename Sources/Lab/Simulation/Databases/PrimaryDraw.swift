// The climate `primary`: roles change in the storm without rhyme or reason. After it, one failover of the database is played through,
// and the VIPs must end on the promoted server and never return to the former primary.

import Base

/// Adds databases to a history.
struct PrimaryDraw {
  private var dice: Dice
  private let plan: Plan

  init(_ scenario: Scenario) { (dice, plan) = (Dice(seed: scenario.seed, for: "primaries"), scenario.plan) }

  /// Long enough for a probe, a verdict on a peer, a hold-down and a takeover.
  private var turn: Command { .advance(plan.probeInterval * 2 + plan.interval * 12 + .milliseconds(500)) }

  /// Gives each host a server, and changes their roles during the storm.
  mutating func mix(into commands: inout [Command]) {
    for _ in 0..<dice.number(1...8) {
      let step: Command.DatabaseStep = dice.pick(
        [.follows, .follows, .promoted, .promoted, .restarts, .dies],
        else: .dies
      )
      commands.insert(.database(dice.number(0...plan.nodes - 1), group: 0, step), at: dice.number(0...commands.count))
    }
    commands.insert(contentsOf: setUp(primary: dice.number(0...plan.nodes - 1)), at: 0)
  }

  /// What follows the storm.
  mutating func failover() -> [Command] {
    let old: Int = dice.number(0...plan.nodes - 1)
    let new: Int = (old + dice.number(1...plan.nodes - 1)) % plan.nodes
    let others: [Int] = (0..<plan.nodes).filter { $0 != old }
    // An agent that was leaving is started again by the second calm. Kernels that refused are tried again within half a minute.
    var commands: [Command] =
      [.calm] + (0..<plan.nodes).map { step(.follows, $0) } + [.advance(.seconds(4)), .calm, turn]
    commands += [step(.promoted, old)] + others.map { step(.follows, $0) }
    commands += [.await(.answering(group: 0, [old]), within: .seconds(330)), .advance(.seconds(11)), turn]
    let promotion: [Command] = [.advance(dice.span(.zero...plan.interval * 4).rounded), step(.promoted, new), turn]
    switch dice.number(0...2) {
    case 0:
      commands += [.cut([old], others, path: nil, bothWays: true)] + promotion + restartOfAgent(new) + [.heal]
    case 1: commands += [step(.dies, old)] + promotion + restartOfAgent(old) + [step(.restarts, old)]
    default:
      // Only Redis' ids take the VIPs from a serving primary.
      commands += promotion + [on([plan.evidence == .ids ? new : old]), .stop(old), .advance(.seconds(4)), .start(old)]
    }
    commands += [turn, on([new])] + restartOfAgent(old)
    switch dice.number(0...2) {
    case 0: commands += [.maintenance(new, on: true, nil), turn, on([new]), .maintenance(new, on: false, nil)]
    case 1: commands += [step(.dies, new), turn, on([])]
    default: commands += [.stop(new), .advance(.seconds(4)), turn, on([]), .start(new), turn, on([new])]
    }
    return commands + [dice.chance(0.5) ? step(.follows, new) : .force(new, group: 0, to: old), turn, turn, on([old])]
  }

  private func setUp(primary: Int) -> [Command] {
    [step(.restarts, primary)] + (0..<plan.nodes).filter { $0 != primary }.map { step(.follows, $0) }
  }

  private mutating func restartOfAgent(_ host: Int) -> [Command] {
    dice.chance(0.4) ? [.crash(host), .start(host), turn] : []
  }

  private func step(_ step: Command.DatabaseStep, _ host: Int) -> Command { .database(host, group: 0, step) }

  private func on(_ hosts: [Int]) -> Command { .expect(.answering(group: 0, hosts)) }
}
