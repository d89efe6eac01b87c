// A swarm of histories: each seed draws a cluster, which faults there are at all, how hard they are, and when each
// happens. Drawing few kinds of faults and many of them finds more than a little of everything (swarm testing: Groce and
// others 2012). What is drawn is a scenario like any other: a storm, then a calm, in which all must come right.
//
// Most histories are short, since nearly all failures that were ever studied take two or three nodes and a handful of
// events (Yuan and others 2014), and what a long one costs buys fifty short ones; some are long for what only piles up.

import Base
import Election
import Settings

/// Draws scenarios from seeds.
package struct Swarm {
  /// How hostile the world may be.
  package enum Climate: String, CaseIterable, Sendable {
    /// Whatever the promises are made for.
    case ordinary
    /// Besides, whatever the promises are not made for, but that must end well all the same: clocks past the bound,
    /// hosts without a gate, heavy loss.
    case hostile
    /// Besides, configurations that disagree about names, addresses or nodes. What fails here is not settled: the checks may take
    /// an address for that of another group, or a node that nobody knows for one that is cut off for no reason.
    case divided
    /// As ordinary, of three hosts or five that need a majority: no partition excuses two that answer.
    case quorum
    /// The same of two hosts or three with an arbiter outside of the cluster, which may be slow, silent or out of reach.
    case arbiter
    /// As ordinary, with clients, groups that drain, and more planned moves.
    case drain
    /// As ordinary, with anycast groups behind routers, which may change their mode.
    case anycast
    /// As ordinary, with a group behind routers whose sessions fail, and hosts that do not count them.
    case routed
    /// As ordinary, with a group that follows databases which are promoted, demoted and restarted.
    case primary
    /// Two sites whose `handover-only` lists differ after a move.
    case sites
  }

  /// The climate of a seed where nobody asks for one: one in eight is hostile, and one in sixteen has voters.
  package static func climate(of seed: UInt64) -> Climate {
    var dice = Dice(seed: seed, for: "climate")
    if dice.chance(0.125) { return .hostile }
    return dice.chance(0.07) ? dice.pick([.quorum, .arbiter], else: .quorum) : .ordinary
  }

  var dice: Dice
  let climate: Climate
  var scenario = Scenario()
  /// By how many millionths a clock may differ from the world's time.
  var drift = 4_900
  var isCut = false
  var kinds: [Kind] = []

  enum Kind: CaseIterable {
    case crashes, guardians, pauses, stalls, power, stops, links, probes, maintenance, handovers, reloads, kernels,
      deletions
    case cuts, weather, attacks, traps, suspensions, upgrades, flaps, clocks
  }

  /// How much happens in a history.
  enum Size: CaseIterable {
    /// A few hosts, a few faults close together.
    case skirmish
    /// A few hosts and many faults.
    case battle
    /// Crowds, several paths, and time for much to pile up.
    case war
  }

  private init(seed: UInt64, _ climate: Climate) {
    dice = Dice(seed: seed, for: "swarm")
    self.climate = climate
    scenario.seed = seed
  }

  /// The scenario of a seed.
  package static func scenario(seed: UInt64, _ climate: Climate = .ordinary) -> Scenario {
    if climate == .sites { return SitesDraw.scenario(seed: seed) }
    var swarm = Swarm(seed: seed, climate)
    swarm.draw()
    return swarm.scenario
  }

  var plan: Plan { scenario.plan }

  mutating func add(_ command: Command) { scenario.commands.append(command) }

  /// Hooks are drawn from dice of their own, so that a seed without them has the same course as before there were any.
  private mutating func drawHooks() {
    var own = Dice(seed: scenario.seed, for: "hooks")
    guard own.chance(0.25) else { return }
    scenario.plan.hasHooks = true
    for _ in 0..<own.number(1...4) {
      let host = own.number(0...plan.nodes - 1)
      let span = own.span(.zero...Plan.hookTimeout).rounded
      let hooks: Command.Hooks =
        switch own.number(0...5) {
        case 0, 1, 2: .quick(span)
        case 3: .refusing(span)
        case 4: .hanging(isTold: true)
        default: .hanging(isTold: false)
        }
      scenario.commands.insert(.hooks(host, hooks), at: own.number(0...scenario.commands.count))
    }
  }

  /// As are hooks.
  private mutating func drawWhenAllFail() {
    var own = Dice(seed: scenario.seed, for: "when all fail")
    if plan.hasProbes, own.chance(0.3) { scenario.plan.whenAllFail = .drop }
  }

  /// And whether hosts ask each other's services, with what one finds now and then and another does not.
  private mutating func drawPeers() {
    var own = Dice(seed: scenario.seed, for: "peers")
    guard plan.hasProbes, own.chance(0.4) else { return }
    scenario.plan.peers = own.chance(0.5) ? .both : .either
    for _ in 0..<own.number(0...5) {
      let host = own.number(0...plan.nodes - 1)
      let asker = (host + own.number(1...max(plan.nodes - 1, 1))) % plan.nodes
      let service = own.pick([.well, .ill, .ill, .erratic], else: Command.Service.ill)
      let name = own.chance(0.6) ? "http" : "load"
      let group = own.number(0...plan.groups - 1)
      let command = Command.probe(host, group: group, name: name, service, by: asker)
      scenario.commands.insert(command, at: own.number(0...scenario.commands.count))
    }
  }

  /// And addresses on two interfaces, each of which may lose its carrier, for a moment or longer.
  private mutating func drawSpread() {
    var own = Dice(seed: scenario.seed, for: "spread")
    guard own.chance(0.12) else { return }
    scenario.plan.isSpread = true
    scenario.plan.addresses = max(plan.addresses, own.number(2...3))
    if own.chance(0.3) {
      let delay = plan.interval.scaled(by: own.pick([0.5, 2, 10], else: 2)).rounded
      scenario.plan.carrierDelay = min(delay, .seconds(60))
    }
    let first = min(plan.nodes, scenario.commands.count)
    for _ in 0..<own.number(1...6) {
      let host = own.number(0...plan.nodes - 1)
      let position = own.number(first...scenario.commands.count)
      let interface = own.chance(0.8) ? "eth1" : "eth0"
      scenario.commands.insert(.link(host, interface: interface, isUp: own.chance(0.4)), at: position)
    }
  }

  /// And a rolling reload in which groups get other names, or addresses go to other groups: on one host, on all, or on one
  /// whose agent comes up with the new configuration.
  private mutating func drawDisagreement() {
    guard climate == .divided else { return }
    var own = Dice(seed: scenario.seed, for: "disagreement")
    scenario.plan.addresses = max(plan.addresses, own.number(1...2))
    scenario.plan.groups = max(plan.groups, own.number(1...2))
    for _ in 0..<own.number(1...4) {
      let host = own.number(0...plan.nodes - 1)
      let change: Command.Change = own.chance(0.5) ? .names(areNew: own.chance(0.7)) : .moved(own.chance(0.7))
      let position = own.number(0...scenario.commands.count)
      scenario.commands.insert(.reload(own.chance(0.8) ? host : nil, change), at: position)
      if own.chance(0.3) { scenario.commands.insert(contentsOf: [.crash(host), .start(host)], at: position + 1) }
    }
  }

  /// What becomes of the arbiter, if there is one.
  private mutating func drawArbiter() {
    guard climate == .arbiter else { return }
    for _ in 0..<dice.number(0...4) {
      let fault: Command.ArbiterFault =
        switch dice.number(0...7) {
        case 0, 1: .cut(host())
        case 2: .heal
        case 3: .slow(.milliseconds(dice.pick([5, 50, 400, 900], else: 5)))
        case 4, 5: .silent(span(dice.pick([1, 5, 50], else: 5)))
        case 6: .late(host(), .milliseconds(dice.pick([50, 120, 240], else: 50)))
        default: .restart
        }
      let place = dice.number(min(plan.nodes, scenario.commands.count)...scenario.commands.count)
      scenario.commands.insert(.arbiter(fault), at: place)
    }
  }

  /// And so is what hosts and people do that came later: a host stands still, a kernel falls silent, a file misspells a host.
  private mutating func drawStandstills() {
    var own = Dice(seed: scenario.seed, for: "standstills")
    guard own.chance(0.25) else { return }
    let kind = own.number(0...2)
    guard kind < 2 || climate == .divided else { return }
    for _ in 0..<own.number(1...3) {
      let host = own.number(0...plan.nodes - 1)
      let span = own.span(.zero...plan.interval.scaled(by: own.pick([2, 5, 30], else: 5))).rounded
      let place = own.number(min(plan.nodes, scenario.commands.count)...scenario.commands.count)
      let reader = own.chance(0.7) ? own.number(0...plan.nodes - 1) : nil
      switch kind {
      case 0: scenario.commands.insert(.freeze(host, span), at: place)
      case 1: scenario.commands.insert(.kernel(host, .silent(span)), at: place)
      default:
        let change = Command.Change.node(host, isKnown: false)
        let mended = Command.Change.node(host, isKnown: true)
        scenario.commands.insert(contentsOf: [.reload(reader, change), .advance(span)], at: place)
        if own.chance(0.6) { scenario.commands.insert(.reload(reader, mended), at: place + 2) }
      }
    }
  }

  private mutating func draw() {
    let size: Size = dice.chance(0.93) ? .skirmish : dice.chance(0.85) ? .battle : .war
    drawPlan(size)
    for kind in Kind.allCases where dice.chance(0.4) { kinds.append(kind) }
    // The databases take the place of the probes' faults, and the failover after the storm needs the first file.
    if climate == .primary { kinds.removeAll { [.probes, .reloads, .flaps].contains($0) } }
    if climate == .routed { kinds.removeAll { $0 == .reloads } }
    if kinds.isEmpty { kinds = [.crashes] }
    drawClocks()
    if kinds.contains(.upgrades) {
      for host in 0..<plan.nodes where dice.chance(0.3) { add(.upgrade(host, isNext: true)) }
    }
    for host in 0..<plan.nodes where dice.chance(0.95) { add(.start(host)) }
    switch size {
    case .skirmish: add(.advance(dice.span(plan.interval...plan.interval * 8).rounded))
    case .battle, .war: add(.advance(plan.interval * 30 + .seconds(1)))
    }
    let faults =
      switch size {
      case .skirmish: dice.number(1...6)
      case .battle: dice.number(5...20)
      case .war: dice.number(10...30)
      }
    for _ in 0..<faults {
      drawFault()
      drawPause(size)
    }
    if climate == .primary {
      var primaries = PrimaryDraw(scenario)
      primaries.mix(into: &scenario.commands)
      return scenario.commands += primaries.failover()
    }
    if climate == .routed { return scenario = SessionDraw.complete(scenario) }
    drawArbiter()
    drawContest()
    drawStandstills()
    drawHooks()
    drawWhenAllFail()
    drawPeers()
    drawSpread()
    drawDisagreement()
    var drains = DrainDraw(scenario)
    if climate == .drain { drains.mix(into: &scenario.commands) }
    if climate == .anycast { AnycastDraw.mix(into: &scenario) }
    drawCalm(size)
    if climate == .drain { scenario.commands += drains.peace() }
    drawServiceFailures()
    scenario.commands += FinalFault.commands(after: scenario)
    BlockedHeartbeats.draw(into: &scenario)
    if climate != .hostile, climate != .divided { HiccupDraw.draw(into: &scenario) }
  }

  private mutating func drawPlan(_ size: Size) {
    let isWar = size == .war
    scenario.plan.nodes = isWar ? dice.pick([2, 3, 4, 5, 6, 7], else: 2) : dice.pick([2, 2, 2, 3], else: 2)
    scenario.plan.paths = isWar ? dice.number(1...3) : dice.pick([1, 1, 1, 2], else: 1)
    scenario.plan.interval = .milliseconds(dice.pick([10, 20, 100, 100, 100, 1000, 5000], else: 100))
    if dice.chance(0.02) { scenario.plan.interval = dice.chance(0.5) ? .milliseconds(5) : .seconds(60) }
    scenario.plan.groups = isWar ? dice.number(1...3) : dice.pick([1, 1, 1, 2], else: 1)
    scenario.plan.addresses = dice.pick([1, 1, 2], else: 1)
    scenario.plan.preempt = dice.chance(0.7)
    if dice.chance(0.3) { scenario.plan.preemptDelay = plan.interval * 10 }
    scenario.plan.hasProbes = dice.chance(0.5)
    if climate == .quorum {
      scenario.plan.nodes = dice.pick([3, 3, 3, 5], else: 3)
      scenario.plan.interval = allowed(plan.interval)
      (scenario.plan.hasQuorum, scenario.plan.hasWitness) = (true, dice.chance(0.6))
      scenario.plan.isMixed = plan.groups > 1 && dice.chance(0.3)
    }
    if climate == .arbiter {
      scenario.plan.nodes = dice.pick([2, 2, 2, 3], else: 2)
      scenario.plan.interval = allowed(plan.interval)
      (scenario.plan.hasQuorum, scenario.plan.arbiterLoss) = (true, dice.chance(0.7) ? .keep : .drop)
    }
    if climate == .drain {
      scenario.plan.nodes = max(plan.nodes, dice.pick([2, 2, 3, 3, 4], else: 2))
      scenario.plan.drain = .seconds(dice.pick([1, 1, 2, 5], else: 1))
    }
    if climate == .anycast {
      scenario.plan.nodes = max(plan.nodes, dice.pick([2, 3, 3, 4], else: 2))
      (scenario.plan.isRouted, scenario.plan.isAnycast) = (true, true)
    }
    if climate == .primary {
      (scenario.plan.hasProbes, scenario.plan.followsPrimary, scenario.plan.whenAllFail) = (true, true, .drop)
      (scenario.plan.groups, scenario.plan.preempt, scenario.plan.preemptDelay) = (1, false, .zero)
      scenario.plan.interval = .milliseconds(dice.pick([100, 100, 300, 1000], else: 100))
      scenario.plan.evidence = dice.pick(Databases.Evidence.allCases, else: .uptime)
    }
    if climate == .routed {
      (scenario.plan.isRouted, scenario.plan.groups) = (true, 1)
      scenario.plan.interval = .milliseconds(dice.pick([100, 300, 300, 1000], else: 300))
      scenario.plan.preemptDelay = min(plan.preemptDelay, .seconds(5))
    }
    if climate == .hostile { scenario.plan.hasGate = dice.chance(0.6) }
  }

  private mutating func drawClocks() {
    // Any two hosts' rates differ by 1 % at most; in a hostile world by 10 %.
    if climate == .hostile, dice.chance(0.3) { drift = 50_000 }
    guard dice.chance(0.5) else { return }
    for host in 0..<plan.nodes { add(.clock(host, ppm: dice.number(-drift...drift))) }
  }

  /// The time until the next fault: often hardly any, so that faults meet; sometimes enough for all to settle.
  private mutating func drawPause(_ size: Size) {
    let most = dice.pick(size == .skirmish ? [0.2, 1, 3, 3, 10] : [0.2, 1, 3, 3, 15, 60], else: 3.0)
    add(.advance(dice.span(.zero...plan.interval.scaled(by: most)).rounded))
  }

  /// The usual outage once all faults are over: until the others are dead or heard, and once more for a reload that
  /// changes the interval. If all hosts have just been refused, they try again within half a minute. An arbiter comes
  /// back in its own time.
  private var usualOutage: Duration {
    let mayBeRefused = plan.hasHooks || kinds.contains(.kernels) || kinds.contains(.traps)
    return Timing(interval: plan.interval * 2).detectionTime() * 2 + .milliseconds(500)
      + (mayBeRefused ? CoolDown.longestAlone : .zero) + (climate == .arbiter ? Arbiter.recovery : .zero)
  }

  private mutating func drawCalm(_ size: Size) {
    add(.calm)
    add(.mark)
    if climate == .arbiter { add(.advance(Arbiter.recovery)) }
    let asking: Duration = plan.hasHooks ? Plan.hookTimeout * 4 : .zero
    // Peers that refused are not asked again for ten seconds, and a failback may wait for two drains.
    let failback: Duration =
      .seconds(20) + plan.interval * 6 + plan.preemptDelay + (asking + (plan.drain ?? .zero)) * 2
    add(.recover(usualOutage: usualOutage + asking, usualFailback: failback))
    // Failed probes take a few results to pass, and may move a group once more.
    add(.advance(plan.interval * 10 + (plan.hasProbes ? max(.seconds(2), plan.interval * 5) : .zero)))
    if let drain = plan.drain { add(.advance(drain)) }
    add(.mark)
    add(.advance(plan.interval * (size == .skirmish ? 10 : 30)))
    add(.expect(.quiet))
    add(.expect(.settled(best: true)))
  }

  /// At the end, when all has come right, a service may fail on one host after the other; drawn as hooks are.
  private mutating func drawServiceFailures() {
    var own = Dice(seed: scenario.seed, for: "sickness")
    guard plan.hasProbes, own.chance(0.06) else { return }
    let group = own.number(0...plan.groups - 1)
    for host in (0..<plan.nodes).shuffled(using: &own) {
      add(.probe(host, group: group, name: "http", .ill, by: nil))
      add(.advance(own.span(.zero...(plan.probeInterval * 5)).rounded))
    }
    let turn = plan.probeInterval * 4 + plan.interval * 4 + (plan.hasHooks ? Plan.hookTimeout * 4 : .zero)
    add(.advance((turn + .seconds(1)) * plan.nodes + .seconds(2)))
    add(.calm)
    add(.await(.settled(best: true), within: .seconds(30) + plan.interval * 30 + plan.preemptDelay))
  }
}

extension Duration {
  /// To the tenth of a millisecond, so that a scenario reads well.
  var rounded: Duration { .microseconds(nanoseconds / 100_000 * 100) }
}
