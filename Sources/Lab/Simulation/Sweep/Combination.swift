// Every combination of setting, situation, fault and victim.

import Base

/// One history of the sweep.
package struct Combination: Sendable, CustomStringConvertible {
  /// A fault, its victim, and how long after the previous one it begins.
  private struct Blow: CustomStringConvertible {
    let fault: Fault
    let victim: Victim.Role
    var delay: Duration = .zero

    var description: String { (delay > .zero ? "after \(delay.spelled) " : "") + "\(fault) on \(victim.rawValue)" }
  }

  private let settings: [Setting]
  private let situation: Situation
  private let blows: [Blow]

  /// A short fault ends within the default ride-through, and a long one does not.
  static let faults: [Fault] =
    [.stall, .pause, .cut].flatMap { [Fault($0, .seconds(1)), Fault($0, .seconds(6))] } + [
      Fault(.stall, .milliseconds(700), times: 7), Fault(.cut, .milliseconds(700), times: 7), Fault(.kill),
      Fault(.restart, .milliseconds(500)), Fault(.reboot, .seconds(8)), Fault(.power, .seconds(8)),
      Fault(.crash, .milliseconds(300)), Fault(.crash, .seconds(8)), Fault(.hang, .seconds(8)),
      Fault(.errors, .seconds(6)), Fault(.reload), Fault(.forgery),
    ]

  /// Each fault with each setting, in each situation.
  package static var singles: [Combination] {
    Setting.allCases.flatMap { setting -> [Combination] in
      let plan: Plan = Setting.scenario(with: [setting]).plan
      let blows: [Blow] = blows(for: plan)
      return situations(for: plan).flatMap { situation in
        blows.map { Combination(settings: [setting], situation: situation, blows: [$0]) }
      }
    }
  }

  /// Each fault with each pair of settings that a file may have. The situations take turns, from round to round too.
  package static func pairsOfSettings(round: Int) -> [Combination] {
    let all: [Setting] = Setting.allCases.filter { $0 != .defaults }
    let pairs: [[Setting]] = all.indices.flatMap { first in all[(first + 1)...].map { [all[first], $0] } }
    return pairs.enumerated().flatMap { number, settings -> [Combination] in
      let plan: Plan = Setting.scenario(with: settings).plan
      guard (try? plan.settings()) != nil else { return [] }
      let situations: [Situation] = situations(for: plan)
      return blows(for: plan).enumerated().map { index, blow in
        Combination(
          settings: settings,
          situation: situations[(number + index + round) % situations.count],
          blows: [blow]
        )
      }
    }
  }

  /// Each fault followed by each other one, in a steady cluster. In turns, the second begins after 0.5 or 4 s.
  package static func pairsOfFaults(round: Int) -> [Combination] {
    [Setting.defaults, .witness, .slowHooks].flatMap { setting -> [Combination] in
      let blows: [Blow] = blows(for: Setting.scenario(with: [setting]).plan)
        .filter { $0.victim != .allMasterFirst && $0.victim != .allMasterLast }
      return blows.indices.flatMap { first in
        blows.indices.map { second in
          var next: Blow = blows[second]
          next.delay = (first + second + round).isMultiple(of: 2) ? .milliseconds(500) : .seconds(4)
          return Combination(settings: [setting], situation: .steady, blows: [blows[first], next])
        }
      }
    }
  }

  private static func situations(for plan: Plan) -> [Situation] {
    Situation.allCases.filter { $0.commands(for: plan, rest: .zero) != nil }
  }

  private static func blows(for plan: Plan) -> [Blow] {
    faults.flatMap { fault in
      Victim.Role.allCases.filter { victim in
        switch victim {
        case .master, .standby, .all: true
        case .secondStandby: plan.nodes - (plan.hasWitness ? 1 : 0) > 2
        // A witness has no service.
        case .witness: plan.hasWitness && fault.kind.service == nil
        // A fault without a length has no order of recovery.
        case .allMasterFirst, .allMasterLast: fault.span > .zero
        }
      }.map { Blow(fault: fault, victim: $0) }
    }
  }

  package var description: String {
    (settings.map(\.rawValue) + [situation.rawValue] + blows.map(\.description)).joined(separator: ", ")
  }

  /// The seed follows from the combination, so that a new setting or fault changes no other history.
  package func scenario(round: Int = 0) -> Scenario {
    var scenario: Scenario = Setting.scenario(with: settings)
    scenario.seed = fnv1a(description.utf8) % 1_000_000 + UInt64(round) * 1_000_000
    var dice = Dice(seed: scenario.seed, for: "phase")
    let restart: Duration =
      scenario.commands.lazy.map { if case .hooks(_, .restarting(let span)) = $0 { span } else { .zero } }.max()
      ?? .zero
    let rest: Duration =
      .seconds(restart > .zero ? 6 : 3) + restart + scenario.plan.interval * 4
      + dice.span(.zero...(.seconds(1))).rounded
    scenario.commands += situation.commands(for: scenario.plan, rest: rest) ?? []
    for blow in blows {
      if blow.delay > .zero { scenario.commands.append(.advance(blow.delay)) }
      scenario.commands.append(.inflict(blow.fault, on: .role(blow.victim)))
    }
    scenario.commands.append(.judge)
    return scenario
  }
}
