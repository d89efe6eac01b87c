// The clients' TCP connections, and where their packets go. Nobody sends any: the way that one would take is followed whenever
// something has changed, which sees more than any rate of packets could.

import Base

/// A connection, from its SYN until its service is done with it or its host loses the VIP.
struct ClientConnection {
  let number: Int
  let group: Int
  let address: VirtualAddress
  /// The host that has its socket.
  let host: Int
  let began: Int64
  let ends: Int64
  /// Whether it was reset. Its host may not know that.
  var isBroken: Bool = false
}

/// All clients, behind one router.
struct Clients {
  var connections: [ClientConnection] = []
  /// The connections that the judge follows instead. Their sockets outlive the VIP, as in a ride-through.
  var watched: [ClientConnection] = []
  /// The router's neighbour cache: the host that announced each VIP last.
  var neighbours: [VirtualAddress: Int] = [:]
  /// How many connections there were, and how many of each group were reset.
  var count: Int = 0
  var broken: [Int: Int] = [:]
}

/// What becomes of a packet.
enum Delivery: Equatable {
  case reaches(Int)
  case dropped
  /// It goes through these hosts for ever.
  case loops([Int])
}

extension World {
  /// A client connects to a group's first VIP, if anybody takes its SYN.
  func connect(to group: Int, on server: Int? = nil, for span: Duration) {
    guard let address = addresses(of: group).first, let host = server ?? clients.neighbours[address],
      hosts[host].takesTCP(for: address, at: now)
    else { return }
    clients.count += 1
    hosts[host].forwarder.note(clients.count, to: address)
    let ends: Int64 = now + span.nanoseconds
    clients.connections.append(
      ClientConnection(number: clients.count, group: group, address: address, host: host, began: now, ends: ends)
    )
  }

  /// The connections that a host has to some addresses.
  func connections(of host: Int, to addresses: [VirtualAddress]) -> [ClientConnection] {
    (clients.connections + clients.watched).filter {
      $0.host == host && now < $0.ends && addresses.contains($0.address)
    }
  }

  /// Follows a packet of a connection, or without a number, of one that no host knows.
  func deliver(_ connection: Int?, to address: VirtualAddress, by first: Int? = nil) -> Delivery {
    guard var host = first ?? clients.neighbours[address] else { return .dropped }
    var way: [Int] = []
    // Where a frame goes depends on its source, so only a longer way than this must repeat itself.
    while way.count <= hosts.count * hosts.count {
      guard hosts[host].isOnLink(of: address) else { return .dropped }
      guard let next = hosts[host].forwarder.nextHop(of: connection, to: address, from: way.last) else {
        return hosts[host].takesTCP(for: address, at: now) ? .reaches(host) : .dropped
      }
      guard carriesFrames(from: host, to: next, address) else { return .dropped }
      way.append(host)
      host = next
    }
    return .loops(Set(way.suffix(hosts.count)).sorted())
  }

  /// Resets the connections that have lost their VIP, or whose packets reach another host.
  func lookAtConnections() {
    clients.connections.removeAll { $0.ends <= now }
    checks.drains.look(self)
    for (index, connection) in clients.connections.enumerated() where !connection.isBroken {
      let delivery: Delivery = deliver(connection.number, to: connection.address)
      checks.drains.follows(connection, delivery, self)
      let isMisdelivered: Bool = if case .reaches(let host) = delivery { host != connection.host } else { false }
      guard isMisdelivered || !hosts[connection.host].kernel.has(connection.address) else { continue }
      clients.connections[index].isBroken = true
      clients.broken[connection.group, default: 0] += 1
      transcript.note("\(Plan.groupName(connection.group)): connection \(connection.number) is reset", at: "══", now)
      checks.drains.isReset(connection, delivery, self)
    }
    clients.connections.removeAll { !hosts[$0.host].kernel.has($0.address) }
  }

  func carriesFrames(from: Int, to: Int, _ address: VirtualAddress) -> Bool {
    network.weatherOfPings(on: pingRoute(from: from, to: to, address)) != nil
  }

  /// The hosts that drain any address of a group now.
  func draining(group: Int) -> [Int] {
    hosts.indices.filter { host in addresses(of: group).contains { hosts[host].drains($0, at: now) } }
  }
}
