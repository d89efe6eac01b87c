// Which probes speak for the service, and on which nodes they fail. A `weight` leaves such a node eligible, so its
// state does not show that clients would get no answer there. The result is only displayed: it decides no stop or move.

extension ProbeReport {
  /// Whether the probe may test something other than the service. A weighted script is often a preference flag.
  fileprivate var isSecondary: Bool { consequence == .ignore || kind == .exec && consequence.isWeight }
}

extension GroupReport {
  /// The first probe that says that the service fails on a live node.
  func serviceFailure(on member: GroupNodeReport) -> PeerProbeReport? {
    guard member.state != nil else { return nil }
    let results: [(probe: ProbeReport, result: PeerProbeReport)] = probes.filter(\.kind.asksService).compactMap {
      probe in
      member.probes.first { $0.name == probe.name }.map { (probe, $0) }
    }
    let isVouchedFor = results.contains { !$0.probe.isSecondary && $0.result.outcome == .passed }
    return results.first { (probe: ProbeReport, result: PeerProbeReport) -> Bool in
      guard result.outcome.isFailure else { return false }
      // A standby's database is expected to be a replica.
      if result.outcome == .wrongRole, member.state != .master { return false }
      // The election has weighed these already, with `require` and the peers' results.
      if probe.consequence == .ineligible || probe.consequence == .judge {
        return member.eligible == false && member.awaitsHandover != true
      }
      return !(probe.isSecondary && isVouchedFor)
    }?.result
  }

  /// `probe http fails on master alpha: timeout`
  package func serviceFailureText(on member: GroupNodeReport) -> String? {
    let role: String = member.node == electedMaster ? "master " : ""
    return serviceFailure(on: member).map { "probe \($0.name) fails on \(role)\(member.node): \($0.outcome)" }
  }

  /// The failures on nodes that still count as fit to serve.
  package var serviceWarnings: [Finding] {
    nodes.filter { $0.eligible == true || $0.awaitsHandover == true }.compactMap { member in
      serviceFailureText(on: member).map { Finding(severity: .warning, text: $0, labels: [member.node: "probe fails"]) }
    }
  }

  /// Whether the service fails wherever clients are sent. With VRRP, the master may be a router that is no node.
  /// A full service still serves the clients that it has.
  var serviceFailsForClients: Bool {
    let serving: [GroupNodeReport] = nodes.filter { $0.state == .master }
    return !serving.isEmpty && serving.allSatisfy { $0.full != true && serviceFailure(on: $0) != nil }
  }
}
