// IPVS keeps the connections of a removed server, and silently drops their packets until the entries expire. This finds
// those connections, and no others.

import Base

/// A server that was removed from a virtual service and is not expected back soon.
package struct LostServer: Hashable, Sendable {
  package let endpoint: Endpoint
  package let traffic: ServiceTraffic

  package init(_ endpoint: Endpoint, of traffic: ServiceTraffic) { (self.endpoint, self.traffic) = (endpoint, traffic) }
}

/// An entry of the IPVS connection table.
package struct BalancedConnection: Hashable, Sendable {
  package let transport: ServiceTraffic.Transport
  package let client: Endpoint
  package let virtual: Endpoint
  package let server: Endpoint
  /// The time until IPVS forgets it.
  package let seconds: UInt32

  /// Parses a line of /proc/net/ip_vs_conn. Nil for the heading, a persistence template, and a closed connection, which
  /// IPVS replaces by itself at the next SYN.
  package init?(line: ArraySlice<UInt8>) {
    let fields: [String] = line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
    guard fields.count >= 9, let transport = ServiceTraffic.Transport(rawValue: fields[0].lowercased()),
      let client = Self.endpoint(fields[1], fields[2]), let virtual = Self.endpoint(fields[3], fields[4]),
      let server = Self.endpoint(fields[5], fields[6]), let seconds = UInt32(fields[8]), client.port != 0,
      !["TIME_WAIT", "CLOSE"].contains(fields[7])
    else { return nil }
    (self.transport, self.client, self.virtual, self.server, self.seconds) = (
      transport, client, virtual, server, seconds
    )
  }

  private static func endpoint(_ address: String, _ port: String) -> Endpoint? {
    let parsed: IPAddress? = UInt32(address, radix: 16).map { IPAddress(v4: $0) } ?? IPAddress(address)
    guard let parsed, let number = UInt16(port, radix: 16) else { return nil }
    return Endpoint(address: parsed, port: number)
  }

  /// Whether this connection leads to a lost server. An entry does not name its service or firewall mark, so it is spared
  /// if any service that it could belong to still has the server.
  ///
  /// - Parameter installed: The kernel's services, other programs' too.
  package func isStranded(by lost: some Sequence<LostServer>, beside installed: [VirtualService]) -> Bool {
    lost.contains { mayBelong(to: $0.traffic) && leads(to: $0.endpoint) }
      && !installed.contains { mayBelong(to: $0.traffic) && $0.servers.contains { leads(to: $0.endpoint) } }
  }

  private func leads(to endpoint: Endpoint) -> Bool {
    endpoint.address == server.address && (endpoint.port == 0 || endpoint.port == server.port)
  }

  private func mayBelong(to traffic: ServiceTraffic) -> Bool {
    switch traffic {
    case .port(let port, let address, let transport):
      address == virtual.address && transport == self.transport && (port == 0 || port == virtual.port)
    case .mark(_, let family): family == virtual.address.family
    }
  }
}
