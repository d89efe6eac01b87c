// Several daemons on one host: each has its cluster's name to itself, a gate by that name, a state directory and its
// own addresses. A daemon that conflicts with another is refused before it touches anything.

import Base
import Election
import Glibc
import Journal
import LinuxNetwork
import Settings
import System

/// The gates of other clusters on this host.
struct OtherGates {
  private let gate: LeaseGate
  /// The gates already examined.
  private var known: Set<String> = []

  init(_ gate: LeaseGate) { self.gate = gate }

  /// An address that the daemon of another cluster guards, too.
  struct Conflict: Error, CustomStringConvertible {
    let address: VirtualAddress
    let gate: String
    let owner: pid_t

    var description: String {
      "\(address.address) belongs to \(gate) on this host, too\(owner == 0 ? "" : " (process \(owner))"): leave it to one of the two clusters"
    }
  }

  /// Throws when a living daemon guards one of these addresses.
  mutating func check(_ addresses: [VirtualAddress]) throws(Conflict) {
    for (other, shared) in overlaps(with: addresses) {
      guard let owner = ExclusiveName.trustedHolder(of: other) else { continue }
      throw Conflict(address: shared, gate: other, owner: owner)
    }
  }

  /// Removes newly seen gates that block these addresses and have no daemon, such as that of a renamed cluster.
  mutating func removeStale(around addresses: [VirtualAddress], _ journal: JournalService) {
    for (other, shared) in overlaps(with: addresses) where ExclusiveName.holder(of: other) == nil {
      do throws(LeaseGateError) {
        try gate.remove(other)
        // The next firewall reload may bring it back.
        known.remove(other)
        journal.warn(
          "removed the tables \(other) from nf_tables: they blocked \(shared.address), "
            + "and their batond is no longer running"
        )
      } catch {
        journal.warn("\(error)")
      }
    }
  }

  /// Returns each newly seen gate that guards one of these addresses, with the first such address.
  private mutating func overlaps(with addresses: [VirtualAddress]) -> [(gate: String, address: VirtualAddress)] {
    let others = (try? gate.others()) ?? []
    defer { known = others }
    return others.subtracting(known).sorted().compactMap { other in
      (try? gate.addresses(addresses, guardedBy: other))?.first.map { (other, $0) }
    }
  }
}

extension ClusterSettings {
  /// The name of this cluster's gate, which is also the name of its daemon's instance lock.
  var gateName: String { LeaseGate.name(ofCluster: cluster) }

  /// The virtual addresses that this node may ever answer for.
  var guardedAddresses: GuardedAddresses {
    var addresses = GuardedAddresses(
      ownGroups.flatMap(\.virtualAddresses),
      direct: ownGroups.filter(\.delivery.isDirectReturn).flatMap(\.virtualAddresses),
      elected: electedAddresses
    )
    let virtual = ownGroups.filter { $0.delivery.virtualMAC != nil }.flatMap(\.virtualAddresses)
    if !virtual.isEmpty {
      addresses.virtual = .init(addresses: virtual, interfaceGroup: LeaseGate.interfaceGroup(of: gateName))
    }
    addresses.ports.all = ownGroups.compactMap(\.delivery.healthPort)
    addresses.ports.elected = ownGroups.filter { $0.safety == .quorum }.compactMap(\.delivery.healthPort)
    addresses.ports.hasIPv6 = !addresses.ports.all.isEmpty && HealthSocket.hasIPv6
    addresses.mayDrain = ownGroups.contains { $0.delivery.drainOrOverlap != nil }
    addresses.timeouts = RenewalTimeouts(longest: timing.gateTime, tick: LeaseGate.tick)
    return addresses
  }
}
