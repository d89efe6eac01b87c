// An agent's thread for connections: the real `ConnectionTracker`, on the simulated kernel and network.

import Base
import ConnectionFeed
import Connections
import Election

/// Runs one agent's tracker.
final class Resetter {
  enum Step {
    case run
    case receive(ListMessage, from: ListPeer)
  }

  private unowned let world: World
  private unowned let agent: Agent
  private let host: Int
  private var tracker = ConnectionTracker()
  private var notices: [ConnectionNotice] = []
  private var forwarding: [IPAddress: Set<WireID>] = [:]
  private var hasNewPeers: Bool = true
  private var runsAt: Int64 = .max

  private static let wakeUp: Duration = .microseconds(50)

  init(of agent: Agent, on host: Int, _ world: World) {
    self.agent = agent
    self.host = host
    self.world = world
  }

  func follow(_ effect: Effect) {
    switch effect {
    case .left: return run(isLeaving: true)
    case .forward, .stopForwarding: break
    case _ where effect.changesPeers: hasNewPeers = true
    default:
      guard let notice = ConnectionNotice(effect) else { return }
      notices.append(notice)
    }
    wake(at: world.now + Self.wakeUp.nanoseconds)
  }

  func take(_ step: Step) {
    guard !agent.isStopped else {
      return world.schedule(.resetter(step, host: host, incarnation: agent.incarnation), in: .milliseconds(10))
    }
    switch step {
    case .run: guard runsAt <= world.now else { return }
    case .receive(let message, let peer): tracker.receive(message, from: peer, at: now)
    }
    run(isLeaving: false)
  }

  private func run(isLeaving: Bool) {
    if exchange(&hasNewPeers, with: false) {
      tracker.configure(ResetPlan(agent.node.settings))
      tracker.meet(agent.node.sessions, agent.node.settings)
    }
    let former: [IPAddress: Set<WireID>] = exchange(&forwarding, with: world.hosts[host].forwarder.nodes)
    if former != forwarding {
      let nodes: [IPAddress: Set<WireID>] = former.mapValues { _ in [] }.merging(forwarding) { $1 }
      notices.append(.forwarding(nodes, isDefault: world.hosts[host].forwarder.isDefault))
    }
    tracker.follow(exchange(&notices, with: []), at: now)
    if isLeaving { tracker.leave(self) }
    runsAt = .max
    let deadline: Instant? = tracker.advance(self)
    // The tracker asks to be run until its report has been collected.
    _ = tracker.takeResets(at: nil)
    guard let deadline else { return }
    wake(at: max(world.hosts[host].clock.moment(of: deadline), world.now) + Self.wakeUp.nanoseconds)
  }

  private func wake(at time: Int64) {
    guard time < runsAt else { return }
    runsAt = time
    world.queue.schedule(.resetter(.run, host: host, incarnation: agent.incarnation), at: time)
  }
}

extension Resetter: ConnectionHost {
  var now: Instant { world.hosts[host].clock.time(at: world.now) }
  var socketCount: Int { world.waitingClients.sockets(on: host).count }

  func connections(of addresses: Set<IPAddress>, _ scope: ListingScope) -> [LocalConnection]? {
    if scope == .served { world.waitingClients.connect(to: host, world) }
    return world.waitingClients.sockets(on: host).filter { addresses.contains($0.address) }
  }

  func has(_ address: IPAddress) -> Bool { world.hosts[host].kernel.entries.contains { $0.address.address == address } }

  func holders(of groups: Set<String>) -> [String: Holder] {
    groups.reduce(into: [:]) { holders, name in
      let status: GroupStatus? = agent.node.status(of: WireID(name: name), at: now)
      holders[name] = status?.holder(here: agent.node.settings.here, agent.node.sessions) ?? .nobody
    }
  }

  func answeredElsewhere(_ addresses: [IPAddress]) -> Set<IPAddress> {
    let answered: [VirtualAddress] = world.addresses(of: 0).filter { address in
      world.answering(address).contains { other in
        other != host && world.carriesFrames(from: host, to: other, address)
          && world.carriesFrames(from: other, to: host, address)
          && world.hosts[host].port.roundTrip + world.hosts[other].port.roundTrip == .zero
      }
    }
    return Set(answered.map(\.address)).intersection(addresses)
  }

  func abort(_ connections: ArraySlice<LocalConnection>) -> [LocalConnection] {
    connections.filter { world.waitingClients.abort($0.flow, world) }
  }

  func tickle(_ flows: ArraySlice<Flow>, of address: IPAddress, with tickle: Tickle) -> Int {
    flows.sorted { $0.remotePort < $1.remotePort }.count { world.waitingClients.tickle($0, from: host, world) }
  }

  func send(_ message: ListMessage, to peer: ListPeer, path: Int?) {
    guard let other = world.hosts.first(where: { $0.agent?.node.bootID == peer.bootID }), !other.isAsleep else {
      return
    }
    let step: Step = .receive(message, from: ListPeer(id: WireID(name: Plan.names[host]), bootID: agent.node.bootID))
    for index in 0..<world.plan.paths where path.map({ $0 % world.plan.paths == index }) ?? true {
      let route = DirectedPath(from: host, to: other.index, path: index)
      guard !world.network.isCut(route), !world.hosts[host].isDown(index), !other.isDown(index) else { continue }
      let delay: Duration = SwitchPort.latency + world.network.queueing(on: route)
      world.schedule(.resetter(step, host: other.index, incarnation: other.incarnations), in: delay)
    }
  }
}
