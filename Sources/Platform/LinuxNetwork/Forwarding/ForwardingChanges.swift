// The transactions that make and change a group's forwarding table, which ForwardingTable.swift describes.

import Base
import CNetlink
import Connections
import Glibc

/// Builds the transactions for one plan.
struct ForwardingChanges {
  let table: NetfilterTable
  let plan: ForwardingPlan
  let links: [ForwardingLink]
  var features = ForwardingFeatures()

  // Older headers lack these.
  /// `NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST`
  private static let persistentOwner: UInt32 = 2 | 4
  /// `NF_NETDEV_EGRESS`
  private static let egress: UInt32 = 1

  /// The interfaces that have chains.
  var hooked: Set<Int32> { Set(links.flatMap(\.devices).map(\.index)) }

  /// Makes the table, in place of one that is there.
  ///
  /// - Parameter capacity: The most connections of each family.
  func install(keeping own: ConnectionList, capacity: Int) -> NetfilterBatch {
    .transaction { batch in
      table.delete(&batch)
      table.create(flags: features.hasPersistentOwner ? Self.persistentOwner : nil, &batch)
      createSets(capacity: capacity, &batch)
      for (address, flows) in own where plan.links.contains(where: { $0.addresses.contains(address) }) {
        let keys: [[UInt8]] = flows.map { flow in
          ForwardingFamily.key(flow.remote(address.family), flow.remotePort) + ForwardingFamily.key(address, flow.port)
        }
        table.add(keys, to: ForwardingFamily(family: address.family).own, &batch)
      }
      fill(hooked: [], &batch)
    }
  }

  /// Replaces all but the connections.
  ///
  /// - Parameter hooked: The interfaces that have their chains already.
  func update(hooked: Set<Int32>) -> NetfilterBatch {
    .transaction { batch in
      table.deleteRules(&batch)
      table.clear(ForwardingFamily.alive, &batch)
      for family in ForwardingFamily.both {
        table.clear(family.addresses, &batch)
        table.clear(family.exempt, &batch)
      }
      fill(hooked: hooked, &batch)
    }
  }

  private func createSets(capacity: Int, _ batch: inout NetfilterBatch) {
    var number: UInt32 = 0
    func create(_ set: String, _ key: (type: UInt32, length: UInt32), flags: UInt32 = 0, size: Int? = nil) {
      number += 1
      table.create(set: set, key: key, flags: flags, size: size, number: number, &batch)
    }
    let protocolKey: (type: UInt32, length: UInt32) = LeaseGateSet.lease.key(in: .ip)
    create(ForwardingFamily.alive, protocolKey, flags: NFT_SET_TIMEOUT.rawValue)
    create(ForwardingFamily.full, protocolKey, flags: NFT_SET_EVAL.rawValue, size: 4)
    for family in ForwardingFamily.both {
      create(family.addresses, family.addressKey)
      create(family.exempt, family.portKey)
      create(family.own, family.connectionKey, flags: NFT_SET_EVAL.rawValue, size: capacity)
    }
  }

  private func fill(hooked: Set<Int32>, _ batch: inout NetfilterBatch) {
    let milliseconds: UInt64 = plan.lifetime.elementTimeout
    // A link-local address is another one on each link.
    let addresses: [IPAddress] = plan.links.flatMap(\.addresses).filter { !$0.isLinkLocal }
    for family in ForwardingFamily.both {
      table.add([family.packetProtocol], to: ForwardingFamily.alive, milliseconds: milliseconds, &batch)
      table.add(addresses.filter { $0.family == family.family }.map(\.bytes), to: family.addresses, &batch)
      let ports: [ForwardingPlan.Port] = plan.exempt.filter { $0.address.family == family.family }
      table.add(ports.map { ForwardingFamily.key($0.address, $0.port) }, to: family.exempt, &batch)
    }
    table.create(chain: ForwardingFamily.opening, &batch)
    table.append(ForwardingFamily.both.map(\.openingRule), to: ForwardingFamily.opening, &batch)
    for link in links {
      if !hooked.contains(link.index) {
        for family in ForwardingFamily.both { table.create(chain: link.sorting(family.family), &batch) }
        table.create(chain: link.passing, &batch)
        table.create(chain: link.copying, &batch)
      }
      for family in ForwardingFamily.both {
        table.append(link.sortingRules(family, ports: plan.ports, features), to: link.sorting(family.family), &batch)
      }
      table.append(link.passingRules, to: link.passing, &batch)
      table.append(link.copyingRules, to: link.copying, &batch)
      for device in link.devices { hook(device, of: link, isNew: !hooked.contains(device.index), &batch) }
    }
  }

  private func hook(_ device: ForwardingDevice, of link: ForwardingLink, isNew: Bool, _ batch: inout NetfilterBatch) {
    let ingress = UInt32(NF_NETDEV_INGRESS.rawValue)
    if isNew { table.create(chain: device.arriving, hook: ingress, device: device.name, &batch) }
    table.append(link.arrivingRules(on: device), to: device.arriving, &batch)
    // A packet that leaves by a bridge's port may be another host's.
    guard features.hasEgressHook, !device.isBridgePort else { return }
    if isNew { table.create(chain: device.leaving, hook: Self.egress, device: device.name, &batch) }
    table.append([[.goTo(ForwardingFamily.opening)]], to: device.leaving, &batch)
  }
}
