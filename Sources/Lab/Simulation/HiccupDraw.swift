// Hiccups: in some histories the file has a `heartbeat.timeout`, and some end with a host that is away for a moment, which must break no
// connection. Drawn from dice of their own, so that the rest of a history is as it would be without.

import Base
import Settings

/// Adds timeouts and hiccups to a history.
enum HiccupDraw {
  /// Changes a scenario that has ended in a calm.
  static func draw(into scenario: inout Scenario) {
    var dice = Dice(seed: scenario.seed, for: "hiccups")
    let plan: Plan = scenario.lastPlan
    if dice.chance(0.1) { scenario.plan.beats = dice.pick([2, 4, 10], else: 2) }
    // Ride-through is on by default, and a longer interval would leave the hiccup unnoticed.
    guard dice.chance(0.4), plan.preempt, plan.hasGate, !plan.hasHooks, !plan.isAnycast,
      plan.interval <= .milliseconds(200)
    else { return }
    // After an operator's handover the best node may be a standby. While it is away, the second best preempts a third,
    // and if its agent restarts, it preempts.
    guard !scenario.commands.contains(where: isHandover) else { return }
    let host: Int = plan.best
    let others: [Int] = (0..<plan.nodes).filter { $0 != host }
    let span: Duration = dice.span(.zero...dice.pick([.milliseconds(400), .milliseconds(2500)], else: .zero)).rounded
    let hiccup: [Command] =
      switch dice.number(0...6) {
      case 0: [.pause(host, span), .advance(span)]
      case 1: [.suspend(host, span), .advance(span)]
      case 2: [.freeze(host, span), .advance(span)]
      case 3: [.crash(host), .advance(span / 2), .start(host)]
      case 4, 5: storm(among: [host] + others.prefix(1), &dice)
      default: [.cut([host], others, path: nil, bothWays: true), .advance(span), .heal]
      }
    scenario.commands += [.advance(GroupSettings.defaultRideThrough + (plan.drain ?? .zero)), .mark]
    scenario.commands += hiccup + [.advance(.seconds(2))] + (0..<plan.groups).map { .expect(.kept(group: $0)) }
  }

  private static func isHandover(_ command: Command) -> Bool {
    switch command {
    case .handover, .force: true
    case .trap(_, _, _, let deed): isHandover(deed)
    default: false
    }
  }

  /// Overlapping stalls of the master and its successor, as on a shared hypervisor.
  private static func storm(among hosts: [Int], _ dice: inout Dice) -> [Command] {
    var commands: [Command] = []
    for _ in 0..<dice.number(1...3) {
      let spans: [Duration] = hosts.map { _ in dice.span(.milliseconds(100)...(.milliseconds(500))).rounded }
      for (host, span) in zip(hosts, spans) {
        commands += [.pause(host, span), .advance(dice.span(.zero...span).rounded)]
      }
      commands.append(.advance(spans.max() ?? .zero))
    }
    return commands
  }
}
