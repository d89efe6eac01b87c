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
  private static let cleanFaults: [Fault] =
    [.stall, .pause, .cut].flatMap { [Fault($0, .seconds(1)), Fault($0, .seconds(6))] } + [
      Fault(.stall, .milliseconds(700), times: 7), Fault(.cut, .milliseconds(700), times: 7), Fault(.kill),
      Fault(.restart, .milliseconds(500)), Fault(.reboot, .seconds(8)), Fault(.power, .seconds(8)),
      Fault(.crash, .milliseconds(300)), Fault(.crash, .seconds(8)), Fault(.hang, .seconds(8)),
      Fault(.errors, .seconds(6)), Fault(.reload), Fault(.forgery),
    ]

  private static let partialFaults: [Fault] =
    [.mute, .deaf, .sendQueue, .receiveQueue, .carrier, .deadPort].flatMap {
      [Fault($0, .milliseconds(800)), Fault($0, .seconds(6))]
    } + [Fault(.full, .seconds(60)), Fault(.shedding, .seconds(60)), Fault(.secondProbe, .seconds(8))]

  private static let lastingFaults: [Fault] =
    [.power, .mute, .deaf, .deadPort, .crash, .hang, .secondProbe].map { Fault(lasting: $0) }
    + [.crash, .hang, .errors].map { Fault(lasting: $0, withStalls: true) }

  /// A ride-through follows a stall, which is a fault too.
  var hasSeveralFaults: Bool { blows.count > 1 || situation == .rideThrough }

  /// Whether it belongs to the fixed sample of one combination in so many.
  package func isInSample(oneIn count: Int) -> Bool { (fnv1a(description.utf8) >> 16).isMultiple(of: UInt64(count)) }

  /// Each fault with each setting, in each situation. Partial and lasting faults take long to simulate, so with most
  /// settings they meet the steady situation and one other. Those take turns, from round to round too.
  package static func singles(round: Int = 0) -> [Combination] {
    Setting.allCases.enumerated().flatMap { number, setting -> [Combination] in
      let plan: Plan = Setting.scenario(with: [setting]).plan
      let situations: [Situation] = situations(for: plan)
      let clean: [Blow] = blows(of: cleanFaults, for: plan)
      let costly: [Blow] = blows(of: partialFaults + lastingFaults, for: plan)
      return situations.enumerated().flatMap { turn, situation -> [Combination] in
        let meetsAll: Bool = setting == .defaults || situation == .steady || situation == .sharedFailure
        let due: [Int] = costly.indices.filter {
          meetsAll || (number + $0 + round) % (situations.count - 1) == turn - 1
        }
        return (clean + due.map { costly[$0] }).map {
          Combination(settings: [setting], situation: situation, blows: [$0])
        }
      }
    }
  }

  /// Each clean fault with each pair of settings that a file may have. The situations take turns, from round to round too.
  package static func pairsOfSettings(round: Int) -> [Combination] {
    let all: [Setting] = Setting.allCases.filter { $0 != .defaults }
    let pairs: [[Setting]] = all.indices.flatMap { first in all[(first + 1)...].map { [all[first], $0] } }
    return pairs.enumerated().flatMap { number, settings -> [Combination] in
      let plan: Plan = Setting.scenario(with: settings).plan
      guard (try? plan.settings()) != nil else { return [] }
      let situations: [Situation] = situations(for: plan)
      return blows(of: cleanFaults, for: plan).enumerated().map { index, blow in
        Combination(
          settings: settings,
          situation: situations[(number + index + round) % situations.count],
          blows: [blow]
        )
      }
    }
  }

  /// Each clean fault followed by each other one, in a steady cluster. In turns, the second begins after 0.5 or 4 s.
  package static func pairsOfFaults(round: Int, with settings: [Setting] = [.defaults, .witness, .slowHooks])
    -> [Combination]
  {
    settings.flatMap { setting -> [Combination] in
      let blows: [Blow] = blows(of: cleanFaults, for: Setting.scenario(with: [setting]).plan)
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

  private static func blows(of faults: [Fault], for plan: Plan) -> [Blow] {
    faults.flatMap { fault in victims(of: fault, plan).map { Blow(fault: fault, victim: $0) } }
  }

  private static func victims(of fault: Fault, _ plan: Plan) -> [Victim.Role] {
    // With one path, a dead port is a cut.
    if fault.kind == .deadPort && plan.paths == 1 && !fault.isLasting
      || fault.kind == .secondProbe && !plan.hasSecondProbe
    {
      return []
    }
    // The load follows the VIP to any host.
    if fault.kind.load != nil { return [.all] }
    return Victim.Role.allCases.filter { victim in
      switch victim {
      case .master, .standby: true
      // Nothing is left to judge when all hosts are gone for good.
      case .all: !fault.isLasting || !fault.isAbsence
      case .secondStandby: plan.nodes - (plan.hasWitness ? 1 : 0) > 2
      // A witness has no service.
      case .witness: plan.hasWitness && !fault.kind.failsProbe
      // A fault without a length or an end has no order of recovery.
      case .allMasterFirst, .allMasterLast: fault.span > .zero && !fault.isLasting
      }
    }
  }

  package var description: String {
    (settings.map(\.rawValue) + [situation.rawValue] + blows.map(\.description)).joined(separator: ", ")
  }

  package func run(round: Int = 0, exceptions: Exceptions) -> Outcome {
    scenario(round: round).run(exceptions: exceptions.within(settings.count > 1 || blows.count > 1 ? .pairs : .singles))
  }

  /// The seed follows from the combination, so that a new setting or fault changes no other history.
  package func scenario(round: Int = 0) -> Scenario {
    var scenario: Scenario = Setting.scenario(with: settings)
    scenario.seed = fnv1a(description.utf8) % 1_000_000 + UInt64(round) * 1_000_000
    var dice = Dice(seed: scenario.seed, for: "phase")
    let restart: Duration =
      scenario.commands.lazy.map { if case .hooks(_, let hooks) = $0 { hooks.restartTime } else { .zero } }.max()
      ?? .zero
    let rest: Duration =
      .seconds(restart > .zero ? 6 : 3) + restart + scenario.plan.interval * 4
      + dice.span(.zero...(.seconds(1))).rounded
    scenario.commands += situation.commands(for: scenario.plan, rest: rest) ?? []
    for hooks in settings.compactMap(\.laterHooks) {
      scenario.commands += (0..<scenario.plan.nodes).map { .hooks($0, hooks) }
    }
    for blow in blows {
      if blow.delay > .zero { scenario.commands.append(.advance(blow.delay)) }
      scenario.commands.append(.inflict(blow.fault, on: .role(blow.victim)))
    }
    scenario.commands.append(.judge(isStrict: !hasSeveralFaults))
    return scenario
  }
}
