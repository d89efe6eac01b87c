// A ruleset that was saved while a gate was installed brings that gate back at each boot and firewall reload. Nobody
// renews its lease, so it blocks the VIPs.

import Base
import Journal
import LinuxNetwork
import Settings

/// Removes the gates that would block the VIPs of a node that runs without a gate.
struct UnusedGates {
  private let gate: LeaseGate
  private let name: String
  private var addresses: [VirtualAddress]
  private var others: OtherGates
  /// The ruleset generation that was last examined.
  private var generation: UInt32?

  init(_ gate: LeaseGate, _ settings: ClusterSettings) {
    self.gate = gate
    name = settings.gateName
    addresses = settings.guardedAddresses.all
    others = OtherGates(gate)
  }

  mutating func reconfigure(_ addresses: [VirtualAddress]) {
    self.addresses = addresses
    others = OtherGates(gate)
    generation = nil
  }

  /// Costs one query while the ruleset is unchanged, and makes a transaction only if there is a gate to remove.
  mutating func remove(_ journal: JournalService) {
    guard let current: UInt32 = gate.rulesetGeneration(), current != generation,
      let installed: Set<String> = try? gate.installedGates()
    else { return }
    generation = current
    others.removeStale(around: addresses, journal)
    guard installed.contains(name) else { return }
    do throws(LeaseGateError) {
      try gate.remove(name)
      journal.warn(
        "removed the tables \(name) from nf_tables, because this node runs without a gate and they would block its "
          + "VIPs; if a saved firewall has them, delete them there"
      )
    } catch {
      journal.warn("\(error)")
    }
  }
}
