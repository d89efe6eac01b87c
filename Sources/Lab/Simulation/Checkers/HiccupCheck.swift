// Whether the connections that a master had at the mark would still be open. They end when another host answers for their address
// without holding its resets back, or when their own host hears of another master and does not keep its sockets.

import Base
import Election

/// Follows what each host does about the connections of a master that has a hiccup.
final class HiccupCheck {
  private struct OnHost<Subject: Hashable>: Hashable {
    let host: Int
    let subject: Subject
  }

  /// Until when a kernel drops its resets from an address.
  private var holds: [OnHost<VirtualAddress>: Int64] = [:]
  /// The groups whose sockets an agent keeps, and whether it has seen another master meanwhile.
  private var kept: [OnHost<String>: Bool] = [:]
  /// The VIPs that an agent keeps for a drain, also while its lease has lapsed.
  private var draining: Set<OnHost<VirtualAddress>> = []
  /// By the group's position: the host that answered at the mark, and what has ended its connections since.
  private var owners: [Int: Int] = [:]
  private var harm: [Int: String] = [:]

  func setMark(_ world: World) {
    (owners, harm) = ([:], [:])
    for group in 0..<world.plan.groups { owners[group] = world.answering(group: group).first }
  }

  /// A host is about to carry an effect out.
  func willCarryOut(_ effect: Effect, _ host: Int, _ world: World) {
    switch effect {
    case .holdClients(let addresses, let time):
      look(world)
      for address in addresses { holds[OnHost(host: host, subject: address)] = time.map { world.now + $0.nanoseconds } }
      world.judge.look(world)
    case .keepSockets(let group, true): kept[OnHost(host: host, subject: group)] = false
    case .keepSockets(let group, false):
      let isMaster: Bool = world.hosts[host].agent?.node.groups.first { $0.settings.name == group }?.isMaster ?? false
      if kept.removeValue(forKey: OnHost(host: host, subject: group)) == true, !isMaster { abort(group, host, world) }
    case .journal(.group(let group, .masterSeen(let node, _))) where node != Plan.names[host]:
      let place = OnHost(host: host, subject: group)
      if kept[place] == nil { abort(group, host, world) } else { kept[place] = true }
    case .drainAddresses(_, _, let addresses): draining.formUnion(addresses.map { OnHost(host: host, subject: $0) })
    case .addAddresses(_, _, let addresses): draining.subtract(addresses.map { OnHost(host: host, subject: $0) })
    case .removeAddresses(_, _, let addresses):
      draining.subtract(addresses.map { OnHost(host: host, subject: $0) })
      look(world)
    case .closeGate, .announce: look(world)
    default: break
    }
  }

  /// What has ended the connections of a group; nil when they go on.
  func complaint(of group: Int, _ world: World) -> String? {
    look(world)
    guard let owner = owners[group] else { return "nobody answered at the mark" }
    return harm[group] ?? (world.answering(group: group) == [owner] ? nil : "\(Plan.names[owner]) does not serve alone")
  }

  /// Whether a host's kernel drops its resets from an address.
  func holdsResets(_ host: Int, from address: VirtualAddress, _ world: World) -> Bool {
    holds[OnHost(host: host, subject: address)] ?? .min >= world.now
  }

  private func abort(_ name: String, _ host: Int, _ world: World) {
    guard let group = world.plan.position(of: name) else { return }
    if !world.addresses(of: group).contains(where: { draining.contains(OnHost(host: host, subject: $0)) }) {
      world.judge.history?.abortConnections(of: group, on: host, world)
    }
    guard owners[group] == host, harm[group] == nil else { return }
    harm[group] = "\(Plan.names[host]) has aborted its sockets"
  }

  private func look(_ world: World) {
    for (group, owner) in owners where harm[group] == nil && group < world.plan.groups {
      for address in world.addresses(of: group) {
        for host in world.answering(address) where host != owner && !holdsResets(host, from: address, world) {
          harm[group] = "\(Plan.names[host]) has answered without holding its resets back"
        }
      }
    }
  }
}
