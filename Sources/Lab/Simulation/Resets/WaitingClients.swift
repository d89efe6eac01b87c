// Clients that wait for an answer and send nothing. They learn that their connection is gone only from a reset: that of
// the abort itself, or the one that their reply to a tickle provokes.

import Base
import Connections

/// One waiting client of the first group for each host that has served it.
final class WaitingClients {
  enum Step {
    case tickleArrives(Flow)
    case replyArrives(Flow, at: Int)
  }

  private struct Client {
    let number: Int
    let address: VirtualAddress
    let host: Int
    var hasSocket: Bool = true
    var repliedAt: Int64 = .min / 2

    var flow: Flow { Flow(remote: IPAddress(v4: 0x0a03_0001), remotePort: UInt16(clamping: -number), port: 80) }
  }

  private var clients: [Client] = []
  /// The numbers are negative, which keeps them apart from those of `Clients` in the forwarding tables.
  private var lastNumber: Int = 0

  /// Linux replies to one tickle of a connection in this time (`tcp_invalid_ratelimit`).
  private static let replyLimit: Duration = .milliseconds(500)

  /// A client connects just before a listing, since the manual promises nothing for a younger connection.
  func connect(to host: Int, _ world: World) {
    guard sockets(on: host).isEmpty, world.nextHop(of: 0) == host,
      let address = world.addresses(of: 0).first, world.hosts[host].answers(for: address, at: world.now),
      world.hosts[host].service(of: 0, at: world.now) != .ill
    else { return }
    lastNumber -= 1
    world.hosts[host].forwarder.note(lastNumber, to: address)
    clients.append(Client(number: lastNumber, address: address, host: host))
  }

  func sockets(on host: Int) -> [LocalConnection] {
    clients.filter { $0.host == host && $0.hasSocket }.map {
      LocalConnection($0.address.address, $0.flow, kind: .service, identity: UInt64(-$0.number))
    }
  }

  /// The host on which a client still waits, although its socket is gone or its packets go elsewhere.
  func abandoned(_ world: World) -> Int? {
    clients.first { client in
      guard let first = world.nextHop(of: 0),
        case .reaches(let host) = world.deliver(client.number, to: client.address, by: first)
      else { return false }
      return !client.hasSocket || host != client.host
    }?.host
  }

  /// Forgets the clients that earlier faults have left behind.
  func keepServed(by host: Int?) { clients.removeAll { $0.host != host || !$0.hasSocket } }

  /// A service that ends closes its connections itself.
  func serviceEnds(on host: Int) { clients.removeAll { $0.host == host && $0.hasSocket } }

  func powerFails(on host: Int) {
    for index in clients.indices where clients[index].host == host { clients[index].hasSocket = false }
  }

  /// Destroys a socket, and returns whether it existed.
  func abort(_ flow: Flow, _ world: World) -> Bool {
    guard let index = clients.firstIndex(where: { $0.flow == flow && $0.hasSocket }) else { return false }
    clients[index].hasSocket = false
    world.note("aborts the socket of a waiting client", of: clients[index].host)
    reset(index, from: clients[index].host, world)
    return true
  }

  /// Returns whether the tickle leaves the host.
  func tickle(_ flow: Flow, from host: Int, _ world: World) -> Bool {
    guard let client = clients.first(where: { $0.flow == flow }), reaches(client, from: host, world) else {
      return false
    }
    world.schedule(.waitingClient(.tickleArrives(flow)), in: SwitchPort.latency + world.hosts[host].port.sendDelay)
    return true
  }

  func take(_ step: Step, _ world: World) {
    switch step {
    case .tickleArrives(let flow):
      guard let index = clients.firstIndex(where: { $0.flow == flow }),
        world.now - clients[index].repliedAt >= Self.replyLimit.nanoseconds
      else { return }
      clients[index].repliedAt = world.now
      guard let first = world.nextHop(of: 0) else { return }
      let delay: Duration = SwitchPort.latency + world.hosts[first].port.receiveDelay
      world.schedule(.waitingClient(.replyArrives(flow, at: first)), in: delay)
    case .replyArrives(let flow, let first):
      guard let index = clients.firstIndex(where: { $0.flow == flow }),
        case .reaches(let host) = world.deliver(clients[index].number, to: clients[index].address, by: first),
        host != clients[index].host || !clients[index].hasSocket
      else { return }
      reset(index, from: host, world)
    }
  }

  private func reset(_ index: Int, from host: Int, _ world: World) {
    let client: Client = clients[index]
    guard reaches(client, from: host, world), !world.checks.hiccups.holdsResets(host, from: client.address, world)
    else {
      return
    }
    world.transcript.note("the client that waited on \(Plan.names[client.host]) is told", at: "══", world.now)
    clients.remove(at: index)
  }

  private func reaches(_ client: Client, from host: Int, _ world: World) -> Bool {
    world.hosts[host].takesTCP(for: client.address, at: world.now) && world.hosts[host].port.sends()
  }
}
