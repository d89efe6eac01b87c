// The climate `drain`: clients and planned moves amid the faults of an ordinary history, and after its calm without any, where no
// connection may break.

import Base

/// Adds drains to a history, from dice of its own.
struct DrainDraw {
  private var dice: Dice
  private let plan: Plan

  init(_ scenario: Scenario) { (dice, plan) = (Dice(seed: scenario.seed, for: "drains"), scenario.plan) }

  /// Puts moves and what can go wrong with them between the commands of a storm.
  mutating func mix(into commands: inout [Command]) {
    // Most often when a group has had the time to find a master.
    let first: Int = commands.firstIndex { if case .advance = $0 { true } else { false } }.map { $0 + 1 } ?? 0
    for _ in 0..<dice.number(1...5) {
      var added: [Command] = move()
      if dice.chance(0.25) { added.insert(fault(), at: dice.number(0...added.count)) }
      commands.insert(contentsOf: added, at: dice.number(first...commands.count))
    }
  }

  /// Planned moves in a cluster that is whole.
  mutating func peace() -> [Command] {
    // Reloads may have doubled it.
    let interval: Duration = plan.interval * 2
    var commands: [Command] = [.reload(nil, .drain(true)), .calm, .advance(DrainCheck.quiet(at: interval))]
    for _ in 0..<dice.number(2...7) { commands += move() }
    let patience: Duration = .seconds(30) + interval * 30 + plan.preemptDelay
    return commands + [.calm, .await(.settled(best: true), within: patience)]
  }

  /// Some connections, something that may move a group, and a pause.
  private mutating func move() -> [Command] {
    let drain: Duration = plan.drain ?? .zero
    let (host, group): (Int, Int) = (host(), dice.number(0...plan.groups - 1))
    var commands: [Command] = (0..<dice.number(0...2)).map { _ in
      .connect(group: group, dice.span(.zero...drain * 2).rounded)
    }
    switch dice.number(0...9) {
    case 0...4: commands.append(.handover(host, group: group, to: dice.chance(0.6) ? self.host() : nil))
    case 5, 6: commands.append(.maintenance(host, on: dice.chance(0.7), nil))
    case 7, 8: commands.append(.stop(host))
    default: commands.append(.start(host))
    }
    let longest: Duration = dice.pick([.milliseconds(2), .milliseconds(50), drain / 3, drain / 3, drain], else: drain)
    return commands + [.advance(dice.span(.zero...longest).rounded)]
  }

  private mutating func fault() -> Command {
    switch dice.number(0...3) {
    case 0: .drainFault(host(), .refuse)
    case 1, 2: .drainFault(host(), .overflow)
    default: .reload(dice.chance(0.5) ? host() : nil, .drain(dice.chance(0.3)))
    }
  }

  private mutating func host() -> Int { dice.number(0...plan.nodes - 1) }
}
