// What the survey pings, worked out from the node's view of the cluster.

import Base
import Election
import Settings

/// The interfaces and families in which this node would ping a peer's VIPs before a takeover.
struct SurveyTargets {
  private struct Entry {
    let node: Int
    let address: VirtualAddress
    /// The first group that has such an address, and in which both nodes take part.
    let group: WireID
  }

  private struct Key: Hashable {
    let node: Int
    let interface: String
    let family: IPAddress.Family
  }

  private var entries: [Entry] = []

  init() {}

  init(_ settings: ClusterSettings) {
    var seen: Set<Key> = []
    for group in settings.pingsVIP && settings.isGated ? settings.groups : [] {
      guard group.isPingable, group.priorities[settings.here] != nil else { continue }
      for node in settings.peers where group.priorities[node] != nil {
        for address in group.virtualAddresses {
          guard seen.insert(Key(node: node, interface: address.interface, family: address.address.family)).inserted
          else { continue }
          entries.append(Entry(node: node, address: address, group: WireID(name: group.name)))
        }
      }
    }
  }

  /// Returns the addresses to ping on the live peers. A VIP that the peer serves is preferred to the peer's own
  /// address, since a firewall may treat the two differently.
  func current(_ driver: NodeDriver, on ports: [String: PingExchange.Port]) -> [EchoSurvey.PeerInterface: EchoSurvey
    .Target]
  {
    var targets: [EchoSurvey.PeerInterface: EchoSurvey.Target] = [:]
    for entry in entries where driver.peers.contains(where: { $0.node == entry.node && $0.isAlive }) {
      let (peer, vip): (NodeSettings, IPAddress) = (driver.settings.nodes[entry.node], entry.address.address)
      let own: IPAddress? = peer.boundAddresses.filter { $0.family == vip.family }
        .min { $0.number ^ vip.number < $1.number ^ vip.number }
      let isServed: Bool = driver.status(of: entry.group)?.master == entry.node
      guard let port = ports[entry.address.interface], let address = isServed ? vip : own else { continue }
      let place = EchoSurvey.PeerInterface(node: peer.name, interface: entry.address.interface)
      targets[place, default: EchoSurvey.Target(port: port)].addresses.append(address)
      if let virtual = driver.settings(of: entry.group)?.delivery.virtualMAC?.address(for: vip.family) {
        targets[place]?.virtualMACs.append(virtual)
      }
    }
    return targets
  }
}
