// Virtual services of IPVS: traffic for one address and port is spread over several servers.

/// The traffic of a virtual service. The kernel has at most one service for each.
package enum ServiceTraffic: Hashable, Codable, Sendable {
  /// Packets for a port of an address.
  case port(UInt16, of: IPAddress, over: Transport)
  /// Packets that a firewall has marked with a number, 1 or more.
  case mark(UInt32, IPAddress.Family)

  /// The protocols that IPVS spreads by port.
  package enum Transport: String, CaseIterable, Codable, Sendable { case tcp, udp, sctp }

  package var family: IPAddress.Family {
    switch self {
    case .port(_, let address, _): address.family
    case .mark(_, let family): family
    }
  }
}

extension ServiceTraffic: LosslessStringConvertible {
  /// `tcp 192.0.2.10 80`, `mark 7 ipv4`
  package var description: String {
    switch self {
    case .port(let port, let address, let transport): "\(transport.rawValue) \(address) \(port)"
    case .mark(let mark, let family): "mark \(mark) \(family.label)"
    }
  }

  package init?(_ description: String) {
    let words = description.split(separator: " ").map(String.init)
    guard words.count == 3 else { return nil }
    if words[0] == "mark" {
      guard let mark = UInt32(words[1]), mark > 0, let family = IPAddress.Family(label: words[2]) else { return nil }
      self = .mark(mark, family)
    } else {
      guard let transport = Transport(rawValue: words[0]), let address = IPAddress(words[1]),
        let port = UInt16(words[2])
      else { return nil }
      self = .port(port, of: address, over: transport)
    }
  }
}

/// A virtual service as the kernel has it.
package struct VirtualService: Hashable, Codable, Sendable {
  package let traffic: ServiceTraffic
  package var scheduler: Scheduler
  /// For how long a client comes back to the same server, in whole seconds; nil when each connection is on its own.
  package var persistence: Duration?
  /// How many first bits clients must have in common to count as one; nil for all bits.
  package var persistencePrefix: Int?
  /// Each address and port once.
  package var servers: [RealServer]

  package init(
    _ traffic: ServiceTraffic,
    scheduler: Scheduler,
    persistence: Duration? = nil,
    persistencePrefix: Int? = nil,
    servers: [RealServer] = []
  ) {
    (self.traffic, self.scheduler, self.servers) = (traffic, scheduler, servers)
    (self.persistence, self.persistencePrefix) = (persistence, persistencePrefix)
  }

  /// How the next server is chosen; the words are those of ipvsadm(8) and of the kernel's modules (`ip_vs_rr`).
  package enum Scheduler: String, CaseIterable, Codable, Sendable { case rr, wrr, lc, wlc, sh, mh }
}

/// A server that a virtual service sends connections to.
package struct RealServer: Hashable, Codable, Sendable {
  package let address: IPAddress
  /// 0 where a mark makes the service: the port that the client asked for.
  package let port: UInt16
  package var forwarding: Forwarding
  /// Its share, 0 to 65535. With 0 it gets no new connections and keeps those that it has.
  package var weight: UInt16
  /// It gets no new connections from so many on, until it has less than the lower number; nil for no limit.
  package var mostConnections: UInt32?
  package var resumeBelow: UInt32?

  package init(
    _ address: IPAddress,
    port: UInt16,
    forwarding: Forwarding,
    weight: UInt16,
    mostConnections: UInt32? = nil,
    resumeBelow: UInt32? = nil
  ) {
    (self.address, self.port, self.forwarding, self.weight) = (address, port, forwarding, weight)
    (self.mostConnections, self.resumeBelow) = (mostConnections, resumeBelow)
  }

  /// How a packet gets to the server.
  package enum Forwarding: String, CaseIterable, Codable, Sendable {
    /// With the server's address in place of the virtual one; answers come back through this host.
    case nat
    /// As it is, to the server's MAC address; the server has the virtual address itself and answers directly.
    case dr
    /// Within another packet (IPIP); the server has the virtual address itself and answers directly.
    case tunnel
  }
}
