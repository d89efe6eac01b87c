// What an agent does for drains beside the gate: it forwards, counts connections, and knows its MAC addresses.

import Base
import Election

extension World {
  /// Only where there are drains, so that other histories have no more inputs than they need.
  func reportHardwareAddresses(of host: Int) {
    guard scenario.plan.mayDrain else { return }
    let mac: HardwareAddress = ForwardingTables.mac(of: host)
    give(.input(.hardwareAddresses(["eth0": mac, "eth1": mac])), to: host)
  }

  func forward(_ forwarding: Forwarding, of group: WireID, _ operation: UInt64, _ host: Int) {
    let failure: String? = install(forwarding, of: group, host)
    let chain: String = forwarding.chain.map(\.node).joined(separator: ", ")
    if failure == nil { note("\(name(of: group)): forwards to \(chain)", of: host) }
    answer(.forwardingChanged(group: group, operation: operation, failure: failure), host)
    look()
  }

  /// Why it cannot be done, if so.
  private func install(_ forwarding: Forwarding, of group: WireID, _ host: Int) -> String? {
    if hosts[host].forwarder.fault == .refuse { return "nf_tables: EOPNOTSUPP" }
    for address in forwarding.addresses where forwarding.isFresh {
      let silent: Int? = ForwardingTables.hops(of: forwarding, address).first { hop in
        !hosts[hop].isOnLink(of: address) || !hosts[host].isOnLink(of: address)
          || !carriesFrames(from: host, to: hop, address) || !carriesFrames(from: hop, to: host, address)
      }
      if let silent { return "\(Plan.names[silent]) does not answer on \(address.interface)" }
    }
    let own = Set<Int>(connections(of: host, to: forwarding.addresses).map(\.number))
    return hosts[host].forwarder.install(forwarding, of: group, seed: own) ? nil : "nf_tables: ENOENT"
  }

  func stopForwarding(_ group: WireID, _ host: Int) {
    if hosts[host].forwarder.groups.contains(group) { note("\(name(of: group)): stops forwarding", of: host) }
    hosts[host].forwarder.remove(group)
    look()
  }

  func countConnections(to addresses: [VirtualAddress], of group: WireID, _ operation: UInt64, _ host: Int) {
    look()
    let count: Int = connections(of: host, to: addresses).count
    answer(.connectionsCounted(group: group, operation: operation, count: count), host)
  }

  /// A load comes from clients, and a service that has ended has closed its connections.
  func findClients(on addresses: [VirtualAddress], of group: WireID, _ operation: UInt64, _ host: Int) {
    guard let index = hosts[host].agent?.node.index(of: group) else { return }
    let isConnected: Bool = connections(of: host, to: addresses).contains { !$0.isBroken }
    let found: Bool =
      hosts[host].service(of: index, at: now) != .ill && (isConnected || index == 0 && load(on: host) != .normal)
    answer(.clientsFound(group: group, operation: operation, found), host)
  }

  func setDrainFault(_ fault: Command.DrainFault, _ host: Int) {
    hosts[host].forwarder.fault = fault
    guard fault == .overflow else { return }
    for group in hosts[host].forwarder.groups {
      hosts[host].forwarder.remove(group)
      answer(.forwardingLost(group: group, cause: "the set of connections is full"), host)
    }
    look()
  }

  /// Sends an agent an answer from another of its threads.
  private func answer(_ input: Input, _ host: Int) {
    guard let incarnation = hosts[host].agent?.incarnation else { return }
    let delay: Duration = hosts[host].luck.span(hosts[host].kernel.delay)
    schedule(.input(input, host: host, incarnation: incarnation), in: delay)
  }

  /// The router believes every announcement that reaches it.
  func announce(_ addresses: [VirtualAddress], _ host: Int) {
    for address in addresses where hosts[host].isOnLink(of: address) && hosts[host].port.sends() {
      checks.drains.announces(address, host, self)
      let delay: Duration = hosts[host].port.sendDelay
      if delay > .zero {
        schedule(.announcement(address, host: host), in: delay)
      } else {
        clients.neighbours[address] = host
      }
    }
    if scenario.plan.mayDrain { lookAtConnections() }
    judge.look(self)
  }
}
