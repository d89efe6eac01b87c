// What holds during drains. That a draining host answers no ARP or neighbour discovery is part of I2 (`AnswerCheck`).
//
// - Whatever happens, a draining host announces nothing, a drain ends in time, and no frame loops but for one known fault.
// - Where nothing but planned moves has happened for a while, each connection has one host: its packets reach the one with its socket
//   and no other, until it has been drained for the whole time. Only a host that stops without a successor may reset it earlier.
//   With the default drain, that holds until the operator stops an agent or moves the group. All connections are to port 80.

import Base
import Election
import Settings

/// Watches drains and the connections that they keep.
final class DrainCheck {
  /// Since when each host drains each group.
  private var drains: [GroupOnHost: Int64] = [:]
  /// When the first drain of a stopping agent began. Its deadline also holds for the connections that come later.
  private var stops: [GroupOnHost: Int64] = [:]
  /// The groups of which a host was master when it was told to stop, until it drains them. Its kernel may lag behind.
  private var stoppedAsMaster: Set<GroupOnHost> = []
  /// When the first drain of each connection began, and since when its packets are dropped.
  private var drainedSince: [Int: Int64] = [:]
  private var droppedSince: [Int: Int64] = [:]
  /// Since when the frames for each address go round.
  private var loops: [VirtualAddress: Int64] = [:]
  /// From when on new connections must not break; nil from a fault until the next calm.
  private var peaceBegins: Int64? = 0

  /// How long after a calm what was wrong before may still show.
  static func quiet(at interval: Duration) -> Duration { interval * 10 + .seconds(1) }

  func willApply(_ command: Command, _ world: World) {
    let afterwards: Int64 = world.now + Self.quiet(at: world.intervals.upperBound).nanoseconds
    switch command {
    case .stop, .handover, .upgrade, .maintenance(_, true, _):
      if peaceBegins != nil, world.plan.defaultDrain != nil { peaceBegins = afterwards }
    default: break
    }
    switch command {
    case .calm: peaceBegins = afterwards
    // A second one ends the drain.
    case .stop(let host) where world.hosts[host].agent?.node.isLeaving == true: peaceBegins = nil
    case .stop(let host):
      for group in world.groups(of: host, where: \.isMaster) {
        stoppedAsMaster.insert(GroupOnHost(host: host, group: group))
      }
    case .start, .handover, .maintenance, .connect, .upgrade, .hooks(_, .quick), .reload(nil, .priority): break
    // No kernel does that: it is there to be found.
    case .drainFault(_, .ignore), .drainFault(_, .bounce), .drainFault(_, .answer): break
    default: peaceBegins = nil
    }
  }

  // MARK: Always

  func look(_ world: World) {
    var found: [GroupOnHost: Int64] = [:]
    let formerLoops: [VirtualAddress: Int64] = exchange(&loops, with: [:])
    for group in 0..<world.plan.groups {
      for host in world.draining(group: group) {
        let place = GroupOnHost(host: host, group: group)
        if drains[place] == nil { stoppedAsMaster.remove(place) }
        found[place] = drains[place] ?? world.now
        judgeLength(of: place, since: drains[place] ?? world.now, world)
      }
      for address in world.addresses(of: group) {
        guard case .loops(let hosts) = world.deliver(nil, to: address) else { continue }
        let since: Int64 = formerLoops[address] ?? world.now
        loops[address] = since
        if isKnownLoop(among: hosts, since: since, world) { continue }
        let names: String = hosts.map { Plan.names[$0] }.joined(separator: " and ")
        world.violate("Loop", "frames for \(address) go round between \(names)")
      }
    }
    drains = found
    stops = stops.merging(found) { first, _ in first }.filter { world.hosts[$0.key.host].agent?.node.isLeaving == true }
  }

  /// A known fault: each host drops a failed drainer from its chain by itself, and frames can loop until all have.
  /// Docs/Design/Election.md#known-faults
  private func isKnownLoop(among hosts: [Int], since: Int64, _ world: World) -> Bool {
    let longest: Duration = Timing(interval: world.intervals.upperBound).gateTime
    let hasFailed: Bool = hosts.contains { world.hosts[$0].agent == nil }
    return hosts.count > 2 && hasFailed && world.now - since <= longest.nanoseconds
  }

  private func judgeLength(of place: GroupOnHost, since: Int64, _ world: World) {
    let host: SimulatedHost = world.hosts[place.host]
    // The time counts from the kernel's answer, by a clock that may be slow, and an agent may be late within its lease.
    let late: Duration = Timing(interval: world.intervals.upperBound).gateTime + host.kernel.delay.upperBound * 8
    let isDefault: Bool = world.scenario.plan.drain == nil || world.plan.defaultDrain != nil
    let time: Duration = max(world.scenario.plan.drain ?? .zero, isDefault ? DefaultDrain.time : .zero)
    let longest: Duration = time.scaled(by: 1.06) + late + .milliseconds(100)
    let end: Int64 = max(since, host.wokeAt, host.kernel.silentUntil) + longest.nanoseconds
    if since == world.now { world.queue.schedule(.look, at: end + 1) }
    guard world.now > end else { return }
    let span: String = Duration.nanoseconds(world.now - since).readable
    world.violate("Drain", "\(Plan.names[place.host]) still drains \(Plan.groupName(place.group)) after \(span)")
  }

  func announces(_ address: VirtualAddress, _ host: Int, _ world: World) {
    guard world.hosts[host].drains(address, at: world.now) else { return }
    world.violate("Announcements", "\(Plan.names[host]) announces \(address), which it drains")
  }

  // MARK: Without faults

  func follows(_ connection: ClientConnection, _ delivery: Delivery, _ world: World) {
    let number: Int = connection.number
    let host: SimulatedHost = world.hosts[connection.host]
    let place = GroupOnHost(host: connection.host, group: connection.group)
    // A host that has the group back for good begins anew.
    let isForGood: Bool = host.agent?.node.isLeaving == false || stoppedAsMaster.contains(place)
    if isForGood, host.answers(for: connection.address, at: world.now) { drainedSince[number] = nil }
    if drainedSince[number] == nil { drainedSince[number] = drains[place].map { stops[place] ?? $0 } }
    guard delivery == .dropped else { return droppedSince[number] = nil }
    let since: Int64 = droppedSince[number] ?? world.now
    droppedSince[number] = since
    // TCP sends again what is lost while a group is taken back, or a chain changes.
    let patience: Duration = .milliseconds(600) + (world.plan.hasHooks ? Plan.hookTimeout * 2 : .zero)
    guard isProtected(connection, world), world.now - since > patience.nanoseconds else { return }
    world.violate("Connections", "the packets of \(describe(connection)) reach nobody")
  }

  func isReset(_ connection: ClientConnection, _ delivery: Delivery, _ world: World) {
    guard isProtected(connection, world) else { return }
    // A known limit (Docs/Design/Election.md, "Known faults"): three drain beside the master.
    guard world.hosts.count(where: { $0.takesTCP(for: connection.address, at: world.now) }) < 4 else { return }
    let host: SimulatedHost = world.hosts[connection.host]
    if case .reaches(let other) = delivery, host.takesTCP(for: connection.address, at: world.now) {
      return world.violate("Connections", "the packets of \(describe(connection)) reach \(Plan.names[other])")
    }
    if drainedSince[connection.number] == nil, host.agent?.node.isLeaving != false { return }
    world.violate("Connections", "\(describe(connection)) is reset before the drain time is over")
  }

  private func isProtected(_ connection: ClientConnection, _ world: World) -> Bool {
    guard let peaceBegins, connection.began >= peaceBegins, let drain = promisedTime(world) else { return false }
    return drainedSince[connection.number].map { world.now - $0 < drain.scaled(by: 0.98).nanoseconds } ?? true
  }

  /// A master in maintenance moves the group as soon as it has a successor, and the default drain does not cover that.
  private func promisedTime(_ world: World) -> Duration? {
    if let drain = world.plan.drain, world.plan.isDrainOn { return drain }
    return world.hosts.contains { $0.agent?.node.maintenance.isOn == true } ? nil : world.plan.defaultDrain
  }

  private func describe(_ connection: ClientConnection) -> String {
    "connection \(connection.number) to \(Plan.groupName(connection.group)) on \(Plan.names[connection.host])"
  }
}
