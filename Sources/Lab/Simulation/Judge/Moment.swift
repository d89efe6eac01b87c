// A group as it looks from outside. No agent is asked for its opinion.

import Base

/// What clients see of a group, and what the hosts could do for them.
struct Moment: Equatable {
  /// The host that clients reach.
  let server: Int?
  /// The hosts that answer, whether or not clients reach them.
  let answering: [Int]
  /// The hosts whose agents run, are connected and were not told to stop.
  let up: [Int]
  /// Those of them that neither the operator, a quorum, `drop` nor a role forbids to serve.
  let candidates: [Int]
  /// Each host's service, and the hosts on which a hook restarts it.
  let services: [Command.Service]
  let restarting: [Int]
  /// The hosts whose service works, though a probe fails: it is full, or the second probe fails.
  let impaired: [Int]

  init(of group: Int, lastServer: Int?, _ world: World) {
    let (plan, all): (Plan, Range<Int>) = (world.plan, world.hosts.indices)
    answering = world.answering(group: group)
    server = world.nextHop(of: group).flatMap { [answering] in answering.contains($0) ? $0 : nil }
    services = world.hosts.map { $0.services[group][0].state }
    restarting = all.filter { world.now < world.hosts[$0].restartEnds }
    impaired = all.filter { world.failsSecondProbe(of: group, on: $0) || group == 0 && world.load(on: $0) != .normal }
    let voters: [Int] = all.filter { index in
      let host: SimulatedHost = world.hosts[index]
      return host.agent.map { !$0.isStopped && !$0.isToldToStop } == true && host.port.works(on: plan.paths - 1)
    }
    up = voters.filter { world.hosts[$0].port.works() }
    // Each node forms a majority with etcd.
    let hasMajority: Bool = !plan.hasQuorum(group) || plan.arbiterLoss != nil || voters.count > all.count / 2
    candidates = up.filter { index in
      let isHealthy: Bool = world.hosts[index].service(of: group, at: world.now) == .well
      return hasMajority && plan.priority(of: index) > 0 && !world.judge.operators.inMaintenance.contains(index)
        && (index == lastServer || !plan.manual.contains(index))
        && (isHealthy || plan.whenAllFail == .keep || plan.hasWeight)
        && (plan.whenAllFail == .keep || !world.failsSecondProbe(of: group, on: index))
    }
  }

  func isHealthy(_ host: Int) -> Bool { services[host] == .well && !restarting.contains(host) }

  /// Whether all of a host's probes would pass.
  func isFit(_ host: Int) -> Bool { isHealthy(host) && !impaired.contains(host) }

  /// Whether all clients get answers from the service.
  var isServed: Bool { server.map(isFit) ?? false }

  /// Whether clients reach no host or a failed service, though another host could do better.
  var isNeglected: Bool {
    server.map { services[$0] != .well && candidates.contains(where: isHealthy) } ?? !candidates.isEmpty
  }
}

extension World {
  func failsSecondProbe(of group: Int, on host: Int) -> Bool {
    plan.hasSecondProbe && hosts[host].services[group][1].state != .well
  }

  /// The host to which the router sends the packets for a group's first VIP; nil if they get nowhere.
  func nextHop(of group: Int) -> Int? {
    guard let address = addresses(of: group).first else { return nil }
    let host: Int? = plan.isRouted ? routers.paths(to: address).first : clients.neighbours[address]
    return host.flatMap { isLinked($0) ? $0 : nil }
  }
}
