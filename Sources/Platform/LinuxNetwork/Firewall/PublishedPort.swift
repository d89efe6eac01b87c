// Finds the ports that DNAT rules forward, as Docker and Podman write them for a container's published ports. They are
// read from nf_tables and from both backends of iptables. A destination that comes from a map is not seen.

import Base
import CLinux
import CNetlink
import Glibc

/// A port of this host whose clients a DNAT rule sends to another address.
package struct PublishedPort: Hashable, Sendable {
  package let port: UInt16
  package let transport: ServiceTraffic.Transport
  /// The address and port after the translation. They may as well be those of another host.
  package let destination: Endpoint
}

extension PacketFilter {
  /// Each port costs a pass through the rules, and Docker writes a rule for each port of a range.
  private static let mostPublishedPorts: Int = 256

  /// The ports that are published at an address, the lowest first. A rule for a range is listed by its first port.
  ///
  /// - Parameter interface: Where the clients come in; nil for any.
  package func publishedPorts(at address: IPAddress, on interface: String? = nil) -> [PublishedPort] {
    let numbers = Set<UInt16>(chains.values.flatMap { $0.rules.flatMap { $0.translatedPorts } })
    return numbers.subtracting([0]).sorted().prefix(Self.mostPublishedPorts).flatMap {
      (port: UInt16) -> [PublishedPort] in
      [ServiceTraffic.Transport.tcp, .udp].compactMap { (transport: ServiceTraffic.Transport) -> PublishedPort? in
        destination(of: .request(to: address, port: port, over: transport, on: interface, nodes: [])).map {
          PublishedPort(port: port, transport: transport, destination: $0)
        }
      }
    }
  }

  /// The address to which DNAT sends the clients of a port, on whichever interface they come in.
  package func destination(of port: ClientPort, at address: IPAddress) -> IPAddress? {
    destination(of: .request(to: address, port: port.number, over: port.transport, on: nil, nodes: []))?.address
  }

  /// The destination of the first DNAT rule that may match an arriving packet; nil if there is none.
  package func destination(of packet: TrialPacket) -> Endpoint? {
    let hook = UInt32(NF_INET_PRE_ROUTING.rawValue)
    var seen: Set<Key> = []
    for chain in entryChains(of: packet, at: hook) {
      if let found = destination(of: packet, in: chain, &seen) { return found }
    }
    return nil
  }

  private func destination(of packet: TrialPacket, in chain: Chain, _ seen: inout Set<Key>) -> Endpoint? {
    guard seen.insert(chain.key).inserted else { return nil }
    for rule in chain.rules {
      let (isMatch, verdict) = rule.judge(packet)
      guard isMatch != false, let verdict else { continue }
      switch verdict {
      case .change:
        if let found = rule.destination(of: packet) { return found }
      case .jump(let name, let returns):
        let inner: Chain? = chains[Key(table: chain.key.table, name: name)]
        if let inner, let found = destination(of: packet, in: inner, &seen) { return found }
        if isMatch == true, !returns { return nil }
      case .accept, .drop, .leave:
        if isMatch == true { return nil }
      }
    }
    return nil
  }
}
