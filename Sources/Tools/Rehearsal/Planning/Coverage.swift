// Finds what the chosen targets leave untested, so that the verdict claims no more than was measured.

import Base
import Health
import Settings

struct Coverage {
  let plan: DrillPlan
  let targets: [ClientTarget]
  /// Whether the operator has replaced the probes' TCP ports.
  let namesPorts: Bool

  var onlyPingedGroups: [String] {
    plan.groups.map(\.name).filter { (group: String) in !targets.contains { $0.group == group && $0.port != nil } }
  }

  var onlyPingedAddresses: [String] {
    let served = Set<IPAddress>(targets.filter { $0.port != nil }.map(\.address))
    let groups: [String] = onlyPingedGroups
    return targets.filter { !served.contains($0.address) && !groups.contains($0.group) }.map { "\($0.address)" }
  }

  /// The ports that a probe names, and that are measured at no VIP of its group.
  var probedPorts: [String] {
    plan.groups.flatMap { (group: GroupSettings) -> [String] in
      group.probes.compactMap { (probe: ProbeSpecification) -> String? in
        guard let port = probe.kind.endpoint?.port else { return nil }
        let place = "port \(port), which a probe of \(group.name) names"
        if probe.kind.traits.usesUDP { return "UDP \(place)" }
        return namesPorts || targets.contains { $0.group == group.name && $0.port == port } ? nil : "TCP \(place)"
      }.uniqued()
    }
  }

  /// The VIPs that are not even pinged.
  var addresses: [String] {
    let measured = Set<IPAddress>(targets.map(\.address))
    return plan.groups.compactMap { (group: GroupSettings) -> String? in
      let rest: [String] = group.clientAddresses.filter { !$0.isLinkLocal && !measured.contains($0) }.map { "\($0)" }
      return rest.isEmpty ? nil : "the VIP\(rest.count > 1 ? "s" : "") \(abridged(rest, to: 3)) of \(group.name)"
    }
  }

  /// The targets that faults leave out, since they move several groups at once.
  var cuts: [String] {
    plan.trials.compactMap { (trial: Trial) -> String? in
      let kept = Set<ClientTarget>(ClientTarget.share(targets, among: trial.groups))
      let cut: [ClientTarget] = targets.filter { trial.groups.contains($0.group) && !kept.contains($0) }
      guard !cut.isEmpty else { return nil }
      let groups: String = abridged(cut.map(\.group).uniqued(), to: 8)
      return "\(abridged(cut.map(\.description), to: 3)) (of \(groups)) in faults on \(trial.master): "
        + "the limit is \(ClientTarget.mostAtOnce) targets; drill one group at a time"
    }.uniqued()
  }
}
