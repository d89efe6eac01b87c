// The climate `routed`: BGP sessions come and go amid the faults of an ordinary history. After the calm, a is made
// master, and two episodes follow whose outcome is known: one that must move nothing, and one that may.

import Base

/// Adds sessions to a history, from dice of its own.
struct SessionDraw {
  private var dice: Dice
  private var scenario: Scenario

  private var plan: Plan { scenario.plan }
  private var others: [Int] { Array(1..<plan.nodes) }
  /// Enough to end a split brain.
  private var settling: Duration { plan.interval * 6 + .milliseconds(500) }
  /// Enough for a takeover after a storm, which may have raised the timeout to its maximum.
  private var takeover: Duration { settling + min(plan.interval * 30, .seconds(3)) }

  /// Completes a storm.
  static func complete(_ storm: Scenario) -> Scenario {
    var draw = SessionDraw(dice: Dice(seed: storm.seed, for: "sessions"), scenario: storm)
    draw.mix()
    draw.calm()
    draw.add(.advance(.seconds(10)), .handover(0, group: 0, to: 0), .advance(.seconds(3)), .mark)
    draw.addHarmless()
    draw.add(.expect(.quiet), .expect(.routed(group: 0, [0])))
    switch draw.dice.number(0...6) {
    case 0, 1: draw.addLoss()
    case 2: draw.addPulledCable()
    case 3, 4: draw.addSplit()
    default: draw.addRace()
    }
    draw.calm()
    return draw.scenario
  }

  private mutating func add(_ commands: Command...) { scenario.commands += commands }

  private mutating func wait(upTo longest: Duration) { add(.advance(dice.span(.zero...longest).rounded)) }

  /// One of several routers, or nil for all.
  private mutating func pickRouter() -> Int? {
    plan.routers > 1 && dice.chance(0.6) ? dice.number(0...plan.routers - 1) : nil
  }

  /// A failback after flaps takes up to 300 s.
  private mutating func calm() { add(.calm, .await(.settled(best: true), within: .seconds(340))) }

  private mutating func mix() {
    scenario.plan.routers = dice.pick([1, 2, 2, 3], else: 2)
    if dice.chance(0.25) { scenario.plan.uncounted = [dice.number(0...plan.nodes - 1)] }
    for _ in 0..<dice.number(1...6) {
      let change: Command = .session(dice.number(0...plan.nodes - 1), isUp: dice.chance(0.35), router: pickRouter())
      let longest: Duration = dice.pick([.milliseconds(2), .milliseconds(300), .seconds(8)], else: .zero)
      let place: Int = dice.number(0...scenario.commands.count)
      scenario.commands.insert(contentsOf: [change, .advance(dice.span(.zero...longest).rounded)], at: place)
    }
  }

  private mutating func flap(_ router: Int?, down: Duration, up: Duration) {
    for _ in 0..<dice.number(1...3) {
      add(.session(0, isUp: false, router: router))
      wait(upTo: down)
      add(.session(0, isUp: true, router: router), .advance(.milliseconds(10)))
      wait(upTo: up)
    }
  }

  /// Short losses of one session, a new router that accepts none yet, or a router's restart.
  private mutating func addHarmless() {
    let router: Int? = pickRouter()
    if router != nil, dice.chance(0.4) {
      flap(router, down: .seconds(5), up: .seconds(1))
    } else if dice.chance(0.25) {
      add(.session(0, isUp: false, router: plan.routers), .reload(0, .routers(plan.routers + 1)))
      add(.advance(.seconds(8)), .reload(nil, .routers(plan.routers)))
    } else {
      for isUp in [false, true] {
        let spread: Duration = isUp || router != nil ? .seconds(3) : .milliseconds(80)
        for host in (0..<plan.nodes).shuffled(using: &dice) {
          add(.session(host, isUp: isUp, router: router))
          wait(upTo: spread / plan.nodes)
        }
        wait(upTo: .seconds(8))
      }
    }
    add(.advance(settling))
  }

  /// The master loses sessions, which then flap.
  private mutating func addLoss() {
    let router: Int? = pickRouter()
    add(.session(0, isUp: false, router: router), .advance(.seconds(router == nil ? 1 : 7)))
    add(.expect(.routed(group: 0, router == nil || plan.uncounted.isEmpty ? [1] : [0])), .mark)
    flap(router, down: .seconds(8), up: .seconds(8))
    add(.expect(.quiet))
  }

  private mutating func addPulledCable() {
    let host: Int = dice.number(0...1)
    for path in 0..<plan.paths { add(.link(host, interface: "eth\(path)", isUp: false)) }
    add(.advance(takeover), .expect(.answering(group: 0, [1 - host])))
    if host == 1 { add(.expect(.quiet)) }
  }

  private mutating func split() {
    add(.cut([0], others, path: nil, bothWays: true), .advance(takeover))
    wait(upTo: .seconds(6))
  }

  /// Two masters meet, of which one lacks sessions.
  private mutating func addSplit() {
    let (winner, router): (Int, Int?) = (dice.number(0...1), pickRouter())
    split()
    for host in winner == 0 ? others : [0] { add(.session(host, isUp: false, router: router)) }
    add(.advance(.milliseconds(10)), .mark, .heal, .advance(settling))
    guard plan.uncounted.isEmpty else { return }
    add(.expect(.routed(group: 0, [winner])), .expect(.outage(group: 0, atMost: .zero)))
  }

  /// Sessions change faster than two masters can tell each other.
  private mutating func addRace() {
    split()
    add(.heal)
    for _ in 0..<30 {
      add(.session(dice.number(0...1), isUp: dice.chance(0.5), router: pickRouter()))
      wait(upTo: .microseconds(250))
    }
    add(.advance(settling))
  }
}
