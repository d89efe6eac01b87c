// Turns a fault into the commands that begin and end it on each of its victims. Faults may overlap.

import Base

/// One occurrence of a fault on one host.
struct Incident {
  let fault: Fault
  let host: Int
  /// Nil unless all hosts have the fault.
  let order: Victim.Role?
  /// The incidents of one `inflict` share this number.
  let infliction: Int
  var began: Int64 = 0
  var ended: Int64?
  /// For each group.
  var circumstances: [Set<Circumstance>] = []

  var kind: Fault.Kind { fault.kind }
}

/// Inflicts faults, and ends them.
final class Injector {
  /// The numbers are positions in `History.incidents`.
  enum Step {
    case begin(Incident)
    case awaitExit(Int)
    case stall(Int)
    case end(Int)
  }

  /// How many incidents have neither ended nor, if they are lasting, been watched for their span.
  private(set) var pending: Int = 0
  private var inflictions: Int = 0
  /// How each service was before it had a fault.
  private var baselines: [Int: (state: Command.Service, isPrimary: Bool?)] = [:]

  /// The time between two occurrences of a fault, which is enough for a ride-through to end.
  private static let respite: Duration = .milliseconds(2500)

  func inflict(_ fault: Fault, on victim: Victim, _ world: World) {
    let master: Int = world.judge.beginHistory(world).groups[0].lastServer ?? world.plan.best
    let order: Victim.Role? =
      if case .role(let role) = victim, [.all, .allMasterFirst, .allMasterLast].contains(role) { role } else { nil }
    let lag: Duration = fault.kind.failsProbe ? .milliseconds(500) : .seconds(1)
    inflictions += 1
    for host in hosts(of: victim, master: master, world.plan) {
      let isLast: Bool = order == (host == master ? .allMasterLast : .allMasterFirst)
      var (own, delay): (Fault, Duration) = (fault, .zero)
      if isLast { own.span += lag }
      if fault.kind.failsProbe, order != nil, order != .all {
        if isLast { own.span += lag } else { delay = lag }
      }
      for time in 0..<fault.times {
        pending += 1
        let step: Step = .begin(Incident(fault: own, host: host, order: order, infliction: inflictions))
        world.schedule(.fault(step), in: delay + (fault.span + (order == nil ? .zero : lag) + Self.respite) * time)
      }
    }
  }

  private func hosts(of victim: Victim, master: Int, _ plan: Plan) -> [Int] {
    let all: [Int] = Array(0..<plan.nodes)
    let standbys: [Int] = plan.members.filter { $0 != master }
      .sorted { plan.priority(of: $0) > plan.priority(of: $1) }
    switch victim {
    case .host(let host): return all.filter { $0 == host }
    case .role(.master): return [master]
    case .role(.standby): return Array(standbys.prefix(1))
    case .role(.secondStandby): return Array(standbys.dropFirst().prefix(1))
    case .role(.witness): return all.filter { plan.priority(of: $0) == 0 }
    case .role(.all), .role(.allMasterFirst), .role(.allMasterLast): return all
    }
  }

  func take(_ step: Step, _ world: World) {
    guard let history = world.judge.history else { return }
    switch step {
    case .begin(let incident):
      let host: SimulatedHost = world.hosts[incident.host]
      guard host.isPowered, !host.isAsleep || incident.kind == .power else { return pending -= 1 }
      // Its end must not mend a probe that was failing before.
      if incident.kind == .secondProbe, world.failsSecondProbe(of: 0, on: incident.host) { return pending -= 1 }
      let index: Int = history.begin(incident, world)
      for command in commands(toBegin: incident, world) { world.apply(command) }
      let isStop: Bool = incident.kind.isStop
      world.schedule(.fault(isStop ? .awaitExit(index) : .end(index)), in: isStop ? .zero : incident.fault.span)
      if incident.fault.hasStalls { take(.stall(index), world) }
    case .stall(let index):
      for command in Self.stall(history.incidents[index].host, for: .milliseconds(600)) { world.apply(command) }
      world.schedule(.fault(step), in: .seconds(2))
    case .end(let index) where history.incidents[index].fault.isLasting: pending -= 1
    case .awaitExit(let index):
      let incident: Incident = history.incidents[index]
      guard world.hosts[incident.host].agent == nil, world.hosts[incident.host].guardian == nil else {
        return world.schedule(.fault(step), in: .milliseconds(10))
      }
      if incident.kind == .reboot { world.apply(.powerOff(incident.host)) }
      world.schedule(.fault(.end(index)), in: incident.fault.span)
    case .end(let index):
      let incident: Incident = history.incidents[index]
      guard !world.hosts[incident.host].isAsleep else { return world.schedule(.fault(step), in: .milliseconds(10)) }
      history.end(index, world)
      pending -= 1
      let open: [Fault.Kind] = history.incidents.filter { $0.host == incident.host && $0.ended == nil }.map(\.kind)
      for command in commands(toEnd: incident, beside: open, world) { world.apply(command) }
    }
  }

  private func commands(toBegin incident: Incident, _ world: World) -> [Command] {
    let (host, span): (Int, Duration) = (incident.host, incident.fault.span)
    switch incident.kind {
    case .stall: return Self.stall(host, for: span)
    case .pause: return [.freeze(host, span)]
    case .suspend: return [.suspend(host, span)]
    case .cut, .mute, .deaf, .deadPort, .sendQueue, .receiveQueue, .carrier, .full, .shedding, .secondProbe:
      return Self.turn(incident.kind, on: true, host)
    case .kill: return [.crash(host)]
    case .restart, .reboot: return [.stop(host)]
    case .power: return [.powerOff(host)]
    case .reload: return [.reload(host, .comment)]
    case .forgery: return [.replay, .reflect, .tamper, .forge].map { .attack($0, on: host, count: 10) }
    case .crash, .hang, .errors:
      let isPrimary: Bool? = world.databases.isPrimary(GroupOnHost(host: host, group: 0))
      baselines[host] = baselines[host] ?? (world.hosts[host].services[0][0].state, isPrimary)
      if incident.kind == .crash, isPrimary != nil { return [.database(host, group: 0, .dies)] }
      return [service(incident.kind.service ?? .ill, on: host)]
    }
  }

  /// - Parameter open: The faults that the host still has.
  private func commands(toEnd incident: Incident, beside open: [Fault.Kind], _ world: World) -> [Command] {
    let host: Int = incident.host
    switch incident.kind {
    case .stall, .pause, .suspend, .kill, .reload, .forgery: return []
    case .cut, .mute, .deaf, .deadPort, .sendQueue, .receiveQueue, .carrier, .full, .shedding, .secondProbe:
      return open.contains(incident.kind) ? [] : Self.turn(incident.kind, on: false, host)
    case .restart, .reboot, .power:
      return open.contains { [.restart, .reboot, .power].contains($0) } ? [] : [.start(host)]
    case .crash, .hang, .errors:
      if let state = open.compactMap(\.service).last { return [service(state, on: host)] }
      guard let baseline = baselines.removeValue(forKey: host) else { return [] }
      let hasDied: Bool =
        world.databases.result(at: GroupOnHost(host: host, group: 0), with: .uptime)?.outcome == .refused
      guard hasDied else { return [service(baseline.state, on: host)] }
      return [.database(host, group: 0, baseline.isPrimary == true ? .restarts : .follows)]
    }
  }

  private static func stall(_ host: Int, for span: Duration) -> [Command] {
    [.pause(host, span), .pauseGuardian(host, span)]
  }

  /// The commands for a fault that is either there or not.
  private static func turn(_ kind: Fault.Kind, on isOn: Bool, _ host: Int) -> [Command] {
    if let load = kind.load { return [.load(host, isOn ? load : .normal)] }
    guard let trouble = kind.port else {
      return [.probe(host, group: 0, name: "load", isOn ? .erring : .well, by: nil)]
    }
    return [.port(host, trouble, isOn)] + (kind == .carrier ? [.link(host, interface: "eth0", isUp: !isOn)] : [])
  }

  private func service(_ state: Command.Service, on host: Int) -> Command {
    .probe(host, group: 0, name: "http", state, by: nil)
  }
}
