// In some histories the file has a `heartbeat.timeout`, and some end with a hiccup, which the judge looks at like a
// history of the sweep. It may hit any host, in any situation. The dice are its own, so that the rest of a history is
// as it would be without.

import Base
import Settings

/// Adds timeouts and hiccups to a history.
enum HiccupDraw {
  /// Changes a scenario that has ended in a calm.
  static func draw(into scenario: inout Scenario) {
    var dice = Dice(seed: scenario.seed, for: "hiccups")
    let plan: Plan = scenario.lastPlan
    if dice.chance(0.1) { scenario.plan.beats = dice.pick([2, 4, 10], else: 2) }
    // A timeout that adapts spares a history most of its takeovers.
    var fixing = Dice(seed: scenario.seed, for: "fixed timeout")
    scenario.plan.isTimeoutFixed = fixing.chance(0.4)
    // A longer interval would leave the hiccup unnoticed, and an anycast group has no place to keep.
    guard dice.chance(0.4), plan.hasGate, !plan.isAnycast, plan.interval <= .milliseconds(200) else { return }
    let rest: Duration = GroupSettings.defaultRideThrough + (plan.drain ?? .zero)
    scenario.commands.append(.advance(rest))
    if plan.hasHooks, plan.hasProbes, dice.chance(0.3) {
      scenario.commands += (0..<plan.nodes).map { .hooks($0, .restarting(.milliseconds(300))) }
    }
    if dice.chance(0.5) {
      scenario.commands += dice.pick(Situation.allCases, else: .steady).change(in: plan, rest: rest) ?? []
    }
    scenario.commands += hiccup(in: plan, &dice)
    let faults: Int = scenario.commands.count { if case .inflict = $0 { true } else { false } }
    scenario.commands.append(.judge(isStrict: faults == 1))
  }

  private static func hiccup(in plan: Plan, _ dice: inout Dice) -> [Command] {
    let span: Duration = dice.span(.zero...dice.pick([.milliseconds(400), .milliseconds(2500)], else: .zero)).rounded
    let victim: Victim = dice.chance(0.6) ? .role(.master) : .host(dice.number(0...plan.nodes - 1))
    switch dice.number(0...7) {
    case 0: return [.inflict(Fault(.stall, span), on: victim)]
    case 1: return [.inflict(Fault(.suspend, span), on: victim)]
    case 2: return [.inflict(Fault(.pause, span), on: victim)]
    case 3: return [.inflict(Fault(.kill), on: victim)]
    case 4, 5: return storm(among: Array((0..<plan.nodes).shuffled(using: &dice).prefix(2)), &dice)
    case 6 where plan.hasProbes:
      let order: Victim.Role = dice.pick([.all, .allMasterFirst, .allMasterLast], else: .all)
      return [.inflict(Fault(.errors, span), on: .role(order))]
    default: return [.inflict(Fault(.cut, span), on: victim)]
    }
  }

  /// Overlapping stalls of two hosts, as on a shared hypervisor.
  private static func storm(among hosts: [Int], _ dice: inout Dice) -> [Command] {
    var commands: [Command] = []
    for _ in 0..<dice.number(1...3) {
      let spans: [Duration] = hosts.map { _ in dice.span(.milliseconds(100)...(.milliseconds(500))).rounded }
      for (host, span) in zip(hosts, spans) {
        commands += [.inflict(Fault(.stall, span), on: .host(host)), .advance(dice.span(.zero...span).rounded)]
      }
      commands.append(.advance(spans.max() ?? .zero))
    }
    return commands
  }
}
