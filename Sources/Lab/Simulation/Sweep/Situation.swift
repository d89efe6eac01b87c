// The states that a cluster is in when a fault hits it.

/// How a cluster stands.
package enum Situation: String, Hashable, Sendable, CaseIterable {
  case steady
  /// The first node has started late, and has not taken the group.
  case onSecond = "on-second"
  case firstUnhealthy = "first-unhealthy"
  /// The operator has moved the group to the last node with a priority.
  case handedOver = "handed-over"
  case draining
  /// The services have failed one long after the other, or all at once.
  case allUnhealthy = "all-unhealthy"
  case failedTogether = "failed-together"
  case masterInMaintenance = "first-in-maintenance"
  case standbyInMaintenance = "second-in-maintenance"
  /// The master stalls, and a standby has just taken over.
  case rideThrough = "ride-through"
  /// A node has been shut down, and stays off.
  case firstOff = "first-off"
  case secondOff = "second-off"
  /// The second probe fails on all nodes, and the services work.
  case sharedFailure = "shared-failure"

  /// The commands that start a cluster and bring this about; nil if it cannot be in this situation.
  ///
  /// - Parameter rest: How long the cluster needs to come to rest after a change.
  func commands(for plan: Plan, rest: Duration) -> [Command]? {
    let hosts: [Int] = Array(0..<plan.nodes)
    let databases: [Command] =
      plan.followsPrimary ? hosts.map { .database($0, group: 0, $0 == 0 ? .restarts : .follows) } : []
    guard self != .onSecond else {
      // Otherwise the first node takes the group at once, which is the steady situation.
      guard !plan.preempt || plan.preemptDelay > .zero, plan.manual.isEmpty else { return nil }
      let switchover: [Command] = plan.followsPrimary ? Self.switchover(to: 1) : []
      return databases + switchover + hosts.dropFirst().map { .start($0) } + [
        .advance(rest), .start(0), .advance(.seconds(2)),
      ]
    }
    return change(in: plan, rest: rest).map { databases + hosts.map { .start($0) } + [.advance(rest)] + $0 }
  }

  /// The commands that bring this about in a steady cluster; nil if none do.
  func change(in plan: Plan, rest: Duration) -> [Command]? {
    let members: [Int] = plan.members.sorted { plan.rank(of: $0) > plan.rank(of: $1) }
    guard members.count > 1, let last = members.last else { return nil }
    let fail: (Int) -> Command = { .probe($0, group: 0, name: "http", .erring, by: nil) }
    let move: [Command] = plan.followsPrimary ? Self.switchover(to: last) : [.handover(members[0], group: 0, to: last)]
    let verdict: Command = .advance(rest + plan.probeInterval * 8)
    let shutDown: (Int) -> [Command] = { [.stop($0), .advance(rest), .powerOff($0), .advance(.seconds(1))] }
    switch self {
    case .steady: return []
    case .onSecond: return nil
    case .firstUnhealthy: return plan.hasProbes ? [fail(members[0]), verdict] : nil
    case .handedOver: return move + [.advance(rest)]
    case .draining: return plan.drain.map { [.connect(group: 0, $0 * 9 / 10)] + move + [.advance($0 / 10)] }
    case .allUnhealthy:
      // The master's service fails last, so that it has no reason to move.
      return plan.hasProbes ? members.dropFirst().map(fail) + [verdict, fail(members[0]), verdict] : nil
    case .failedTogether: return plan.hasProbes ? members.map(fail) + [verdict] : nil
    case .masterInMaintenance: return [.maintenance(members[0], on: true, nil), .advance(rest)]
    case .standbyInMaintenance: return [.maintenance(members[1], on: true, nil), .advance(rest)]
    case .firstOff: return plan.followsPrimary || !plan.manual.isEmpty ? nil : shutDown(members[0])
    case .secondOff: return shutDown(members[1])
    case .sharedFailure:
      return plan.hasSecondProbe
        ? members.map { .probe($0, group: 0, name: "load", .erring, by: nil) } + [verdict] : nil
    case .rideThrough:
      let detection: Duration = plan.interval * 7 / 4
      return [
        .inflict(Fault(.stall, detection + .seconds(1)), on: .role(.master)), .advance(detection + .milliseconds(500)),
      ]
    }
  }

  private static func switchover(to host: Int) -> [Command] {
    [.database(host, group: 0, .promoted), .database(0, group: 0, .follows)]
  }
}
