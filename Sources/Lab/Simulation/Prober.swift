// A probe with default settings: it follows the real schedule, and notices at once when the connection that it holds
// breaks. The node turns its results into verdicts. It is a process of its own, which a stalled agent does not stop.

import Base
import Election
import Health

/// The client of one probe on one host.
final class Prober {
  enum Timer {
    /// The attempt with this number is due, unless a later one has replaced it.
    case due(Int)
    case answered(since: Int64)
  }

  private let specification: ProbeSpecification
  /// Its position among the probes of the group. Only the first asks the service that the clients use.
  private let position: Int
  private let place: GroupOnHost
  private let incarnation: Int
  private var schedule: ProbeSchedule
  private var dice: Dice
  private var attempts: Int = 0
  private var isConnected: Bool = false
  private var isAsking: Bool = false
  /// Whether the next attempt follows the one that is under way at once.
  private var isDue: Bool = false

  private static let roundTrip: Duration = .milliseconds(1)

  init(
    _ specification: ProbeSpecification,
    at position: Int,
    of group: Int,
    on host: Int,
    _ incarnation: Int,
    _ world: World
  ) {
    self.specification = specification
    self.position = position
    self.incarnation = incarnation
    place = GroupOnHost(host: host, group: group)
    dice = Dice(
      seed: world.scenario.seed,
      for: "prober \(host) \(group) \(incarnation)" + String(repeating: "+", count: position)
    )
    schedule = ProbeSchedule(specification, start: .nanoseconds(world.now), phase: .random(in: 0..<1, using: &dice))
    plan(in: .milliseconds(5), world)
  }

  var name: String { specification.name }

  func askAfresh(_ world: World) { if isAsking { isDue = true } else { plan(in: .zero, world) } }

  func serviceChanged(_ world: World) { if isConnected, isDead(world) { askAfresh(world) } }

  func fire(_ timer: Timer, _ world: World) {
    let host: SimulatedHost = world.hosts[place.host]
    guard !host.isAsleep else { return set(timer, in: .nanoseconds(host.sleepsUntil - world.now + 1), world) }
    switch timer {
    case .due(let number) where number != attempts: break
    case .due where isAsking: isDue = true
    case .due:
      isAsking = true
      let now: Duration = .nanoseconds(world.now)
      plan(in: schedule.next(after: now, luck: .random(in: 0..<1, using: &dice)) - now, world)
      set(.answered(since: world.now), in: Self.roundTrip, world)
    case .answered(let since):
      let span: Duration = .nanoseconds(world.now - since)
      guard service(world) != .hung || span >= specification.timeout else {
        return set(timer, in: min(.milliseconds(50), specification.timeout - span), world)
      }
      finish(after: span, world)
    }
  }

  private func finish(after span: Duration, _ world: World) {
    var result: ProbeResult = result(after: span, world)
    result.isFull =
      load(world) != .normal && !specification.kind.asksRole
      && world.hosts[place.host].service(of: place.group, at: world.now) == .well
    isAsking = false
    // At a peak the old connection stays, or the listener is watched. Clients come and go, so the excuse never runs out.
    let isWatching: Bool =
      result.isExcusedAsFull(by: specification) || service(world) != .hung && load(world) == .normal
    isConnected = specification.kind.noticesEnd && !isDead(world) && isWatching
    schedule.note(isSuccess: result.outcome.isSuccess)
    if exchange(&isDue, with: false) { plan(in: .zero, world) }
    let group = WireID(name: Plan.groupName(place.group))
    world.give(.input(.probe(group: group, name: specification.name, result: result)), to: place.host)
  }

  private func result(after span: Duration, _ world: World) -> ProbeResult {
    if isDead(world) { return ProbeResult(outcome: .refused, isDecisive: isConnected) }
    switch service(world) {
    case .well where load(world) == .shedding:
      return ProbeResult(outcome: .closed, isDecisive: isConnected && specification.whenFull == .fail)
    case .hung: return ProbeResult(outcome: .timeout(.answer))
    case .erring where specification.checksDisk: return ProbeResult(outcome: .lacksSpace("the disk is full"))
    case .erring: return ProbeResult(outcome: .unexpected("an error"))
    default: return database(world) ?? ProbeResult(outcome: .passed(span))
    }
  }

  private func service(_ world: World) -> Command.Service {
    let state: Command.Service = world.hosts[place.host].service(position, of: place.group, at: world.now)
    return state == .well && load(world) == .queueing ? .hung : state
  }

  private func load(_ world: World) -> Command.Load {
    position == 0 && place.group == 0 ? world.load(on: place.host) : .normal
  }

  private func database(_ world: World) -> ProbeResult? {
    position == 0 ? world.databases.result(at: place, with: world.plan.evidence) : nil
  }

  /// A replica counts as an ill service, though it runs.
  private func isDead(_ world: World) -> Bool {
    guard let database = database(world) else {
      return service(world) == .ill
    }
    return database.outcome == .refused || world.now < world.hosts[place.host].restartEnds
  }

  private func plan(in span: Duration, _ world: World) {
    attempts += 1
    set(.due(attempts), in: span, world)
  }

  private func set(_ timer: Timer, in span: Duration, _ world: World) {
    world.schedule(
      .prober(timer, group: place.group, probe: position, host: place.host, incarnation: incarnation),
      in: span
    )
  }
}
