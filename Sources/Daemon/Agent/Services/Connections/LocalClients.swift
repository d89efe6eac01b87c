// Clients in this host's containers. The lists name them by an address that every node may have, or by the address behind which their host
// masquerades them, so a master's tickle reaches neither its own nor those of the old master.

import Base
import Connections
import LinuxNetwork
import System

/// Finds the clients of VIPs that are on this host, and tells them from other nodes' clients with the same addresses. Used on the
/// connections' thread only.
final class LocalClients {
  private struct Network {
    var own: Set<IPAddress> = []
    var subnets: [IPNetwork] = []
    var hasContainers: Bool = false

    func isContainer(_ address: IPAddress) -> Bool {
      subnets.contains { $0.contains(address) } && !own.contains(address)
    }
  }

  private let translations: LocalTranslations
  /// Read when it is first needed after a move.
  private var cached: Network?
  /// The clients that were on this host when it took each VIP.
  private var surveyed: ConnectionList = [:]

  init(_ translations: LocalTranslations) { self.translations = translations }

  /// Has the host's addresses read again, since container networks come and go.
  func noteMove() { cached = nil }

  /// Completes a new master's list of sockets with the clients that this host has masqueraded on their way to the old master.
  func survey(_ addresses: Set<IPAddress>, sockets: inout [LocalConnection]) throws(SystemError) {
    defer {
      for address in addresses { surveyed[address] = nil }
      for client in sockets where client.kind == .client { surveyed[client.address, default: []].insert(client.flow) }
    }
    guard Conntrack.isInUse, current().hasContainers else { return }
    var table = try Conntrack()
    sockets += try table.masqueradedClients(of: addresses)
  }

  /// Returns those of these connections whose client is in a container of this host.
  func inContainers(_ connections: [LocalConnection]) -> ConnectionList {
    guard !connections.isEmpty else { return [:] }
    let network: Network = current()
    return connections.filter { network.isContainer($0.flow.remote($0.address.family)) }.served
  }

  /// Whether a tickle can reach the client. It cannot if it stays on this host, and the client was not found here.
  func canReach(_ flow: Flow, of address: IPAddress) -> Bool {
    let (network, client): (Network, IPAddress) = (current(), flow.remote(address.family))
    return !network.own.contains(client) && !network.isContainer(client) || surveyed[address]?.contains(flow) == true
  }

  private func current() -> Network {
    if let cached { return cached }
    let present: [InstalledAddress] = (try? InstalledAddress.reachable()) ?? []
    var network = Network(own: Set(present.map(\.address)))
    if let links = try? translations.containerLinks() {
      (network.subnets, network.hasContainers) = (links.subnets(among: present), !links.isEmpty)
    }
    cached = network
    return network
  }
}
