// The climate `anycast`: the faults of an ordinary history, lost BGP sessions, and now and then a rolling change of the mode.

import Base

/// Adds what only an anycast group meets to a history, from dice of its own.
enum AnycastDraw {
  /// Changes the commands of a storm.
  static func mix(into scenario: inout Scenario) {
    var dice = Dice(seed: scenario.seed, for: "anycast")
    let changesMode: Bool = dice.chance(0.3)
    for _ in 0..<dice.number(1...5) {
      let host: Int = dice.number(0...scenario.plan.nodes - 1)
      let command: Command =
        switch dice.number(0...(changesMode ? 5 : 3)) {
        case 0: .session(host, isUp: dice.chance(0.4))
        case 1, 2: .maintenance(host, on: dice.chance(0.7), nil)
        case 3: .stop(host)
        default: .reload(dice.chance(0.7) ? host : nil, .anycast(dice.chance(0.4)))
        }
      let pause: Duration = dice.span(.zero...dice.pick([.milliseconds(2), .seconds(2)], else: .zero)).rounded
      let first: Int = min(scenario.plan.nodes + 1, scenario.commands.count)
      scenario.commands.insert(
        contentsOf: [command, .advance(pause)],
        at: dice.number(first...scenario.commands.count)
      )
    }
  }
}
