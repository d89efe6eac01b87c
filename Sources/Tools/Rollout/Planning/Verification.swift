// Verifies a step or a round against the daemons' reports. Each check returns the remaining problem, or nil.

import Base
import Control
import Settings

/// What a host must report after a step. Pure.
struct StepVerification {
  let step: Step
  /// Nil if it did not run.
  let before: DaemonState?
  /// The last file that the step has written, as the host has it.
  let written: HostFile?
  /// Whether the host must still be able to hold the groups that it could hold before.
  let keepsEligibility: Bool

  func isLoaded(by daemon: DaemonState) -> Bool {
    guard daemon.fingerprint == step.file?.fingerprint ?? daemon.fingerprint else { return false }
    return written.map { $0.changed <= daemon.loaded } ?? true
  }

  func shortfall(_ daemon: DaemonState?) -> String? {
    guard let daemon else { return "\(step.host.place.unit) does not answer on \(step.node)" }
    guard isLoaded(by: daemon) else { return "\(step.node) has not loaded the file" }
    for (name, peer) in daemon.peers.sorted(by: { $0.key < $1.key }) where !peer.isAlive {
      if step.peers.contains(name) || before?.peers[name]?.isAlive == true {
        return "\(step.node) does not hear \(name)"
      }
    }
    let lost: String? = daemon.groups.filter { $0.value.isEligible == false && wasEligible(for: $0.key) }.keys.min()
    return lost.map { "\(step.node) can no longer hold \($0)" } ?? missingSession(of: daemon)
      ?? pendingReset(of: daemon)
  }

  /// A session has not tried its new settings before its reset.
  private func pendingReset(of daemon: DaemonState) -> String? {
    guard keepsEligibility else { return nil }
    let peer: String? = daemon.sessions.filter(\.value.awaitsReset).keys.min()
    return peer.map { printable("\(step.node) has yet to reset its BGP session with \($0)") }
  }

  /// Peers are not in the fingerprint, and a wrong one must not reach the master. A session that was down before is not
  /// the step's fault.
  private func missingSession(of daemon: DaemonState) -> String? {
    guard keepsEligibility, let old = before?.sessions, old.values.contains(where: \.isUp) else { return nil }
    let hasNone: Bool = !daemon.sessions.values.contains(where: \.isUp)
    let missing: [BGPSessionReport] = daemon.sessions.values.filter {
      !$0.isUp && (hasNone || old[$0.peer]?.isUp == true)
    }
    return missing.min { $0.peer < $1.peer }.map { (session: BGPSessionReport) -> String in
      printable(
        "\(step.node) has no BGP session with \(session.peer)" + (session.lastError.map { ": \($0.message)" } ?? "")
      )
    }
  }

  func wasEligible(for group: String) -> Bool { keepsEligibility && before?.groups[group]?.isEligible == true }
}

/// What all hosts must report after a round. Pure.
struct RoundVerification {
  let round: Round
  /// The state before the run, whose faults are not blamed on the round. Nil to excuse nothing.
  let before: ClusterState?

  func shortfall(_ daemons: [String: DaemonState]) -> String? {
    for node in round.members.sorted() {
      guard let daemon = daemons[node] else { return "the daemon does not answer on \(node)" }
      for name in round.members.sorted() where name != node {
        guard let peer = daemon.peers[name], peer.isAlive else {
          let wasUnheard: Bool = before?.hosts[node]?.daemon?.peers[name]?.isAlive == false
          if wasUnheard, before?.hosts[name]?.daemon != nil, round.keyID == nil { continue }
          return "\(node) does not hear \(name)"
        }
        if let id = round.keyID {
          if peer.keyIDs?.contains(id) == false { return "\(node) has not heard that \(name) has key \(id)" }
        } else if !peer.hasSameConfiguration {
          return "\(node) has not heard that \(name) has the same configuration"
        }
      }
    }
    return nil
  }

  /// Each group that had a master must have one, and every master must hold the VIPs that are new.
  func shortfall(_ daemons: [String: DaemonState], serving file: ClusterFile) -> String? {
    guard let before,
      round.members.isSuperset(of: file.names.filter { daemons.values.first?.peers[$0]?.isAlive == true })
    else { return nil }
    let inForce: [String: [String: GroupSettings]] = before.inForce.mapValues(\.groupsByName)
    for group in file.settings.groups {
      guard let former = before.master(of: group.name) else { continue }
      let views: [DaemonState] = daemons.values.filter { $0.groups[group.name]?.master != nil }
      guard !views.isEmpty else { return "\(group.name) has no master" }
      guard let old = inForce[former]?[group.name] else { continue }
      let held = Set<VirtualAddress>(old.virtualAddresses)
      let masters: [DaemonState] = views.filter { $0.groups[group.name]?.master == $0.node }.sorted {
        $0.node < $1.node
      }
      for address in group.virtualAddresses where !held.contains(address) {
        guard
          let master = masters.first(where: { $0.groups[group.name]?.present.contains("\(address.address)") != true })
        else { continue }
        return "\(master.node) is master of \(group.name), but does not hold \(address)"
      }
    }
    return nil
  }
}
