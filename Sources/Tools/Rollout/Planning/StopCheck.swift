// The daemon judges a stop by its file on disk, but a step writes its file only after this check. So the VIPs that a
// successor lacks are compared here.

import Base
import Control

/// Decides whether a step may stop or restart its node. Pure.
struct StopCheck {
  let step: Step
  /// A group that is down has nothing to lose, and must not keep the old file from coming back.
  var isRollback: Bool = false

  /// Why VIPs would go down if the node stopped now; nil if none would.
  func obstacle(in daemons: [String: DaemonState]) -> String? {
    let kept: Set<String>? = step.file.map { Set($0.addresses) }
    for (name, group) in (daemons[step.node]?.groups ?? [:]).sorted(by: { $0.key < $1.key }) {
      if isRollback, Outage(of: name, in: daemons)?.hasEligibleNode == false { continue }
      switch group.stopObstacle {
      case .noStandby: return "no other node can take \(name) from \(step.node)"
      case .noMajority:
        let peers: [String: DaemonState.Peer] = daemons[step.node]?.peers ?? [:]
        let leaving: [String] = peers.filter { $0.value.isAlive && $0.value.isInMaintenance }.map(\.key)
        let cause: String = leaving.isEmpty ? "" : " during the maintenance of \(listed(leaving))"
        return "\(name) has no majority without \(step.node)\(cause)"
      // Waiting would never reveal a foreign VRRP backup.
      case .unknownStandby: continue
      case .missingAddresses, nil:
        guard group.master == step.node, let successor = group.successor,
          let lost = lostAddresses(of: group, among: kept, on: daemons[successor])
        else { continue }
        return printable("\(successor) would take \(name) from \(step.node), but its configuration lacks \(lost)")
      }
    }
    return nil
  }

  /// - Parameters:
  ///   - kept: The VIPs in the step's file; nil if it has no file.
  ///   - successor: Nil for a skipped host, of which only the master's report tells.
  private func lostAddresses(of group: DaemonState.Group, among kept: Set<String>?, on successor: DaemonState?)
    -> String?
  {
    let staying: Set<String> = group.present.filter { kept?.contains($0) ?? true }
    if let successor {
      let lost: Set<String> = staying.filter { successor.addresses[$0] == nil }
      return lost.isEmpty ? nil : listed(lost)
    }
    // Without ranges, any VIP may be among the missing ones.
    let mayLose: Bool = staying.compactMap { IPAddress($0) }.contains { (address: IPAddress) -> Bool in
      group.missingRanges?.contains { $0.mayContain(address) } ?? true
    }
    return mayLose ? group.missingOnSuccessor : nil
  }
}

extension AddressRangeReport {
  fileprivate func mayContain(_ address: IPAddress) -> Bool {
    guard let low = IPAddress(first), let high = IPAddress(last) else { return true }
    return low <= address && address <= high
  }
}
