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

  /// `NFT_TABLE_F_OWNER`, which older headers lack.
  private static let owner: UInt32 = 2

  /// Makes the table, in place of one that is there.
  ///
  /// - Parameters:
  ///   - capacity: The most connections of each family.
  ///   - isOwned: Whether the table goes with the socket, and nobody else can change it.
  func install(keeping own: ConnectionList, capacity: Int, isOwned: Bool) -> NetfilterBatch {
    .transaction { batch in
      table.delete(&batch)
      table.create(flags: isOwned ? Self.owner : nil, &batch)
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
    for link in links {
      if !hooked.contains(link.index) {
        table.create(chain: link.arriving, hook: UInt32(NF_NETDEV_INGRESS.rawValue), device: link.name, &batch)
        for family in ForwardingFamily.both { table.create(chain: link.sorting(family.family), &batch) }
        table.create(chain: link.passing, &batch)
        table.create(chain: link.copying, &batch)
      }
      table.append(link.arrivingRules, to: link.arriving, &batch)
      for family in ForwardingFamily.both {
        table.append(link.sortingRules(family), to: link.sorting(family.family), &batch)
      }
      table.append(link.passingRules, to: link.passing, &batch)
      table.append(link.copyingRules, to: link.copying, &batch)
    }
  }
}
