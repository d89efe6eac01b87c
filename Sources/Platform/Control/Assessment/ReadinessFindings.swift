// Findings about a node that clients may not reach, although it is eligible and its own probes of the service pass.

extension GroupNodeReport {
  package var forwardingProblem: String? {
    unforwardedVIP.map { "\(node) does not forward clients of \($0) to its container; `baton check` there says why" }
  }
}

extension GroupReport {
  /// Why no master serves the clients of a published port. A former master that did not serve them either is not missed.
  package func forwardingProblem(after former: String) -> String? {
    let masters: [GroupNodeReport] = nodes.filter { $0.state == .master }
    guard let master = masters.first, masters.allSatisfy({ $0.unforwardedVIP != nil }) else { return nil }
    return master.node == former || member(former)?.unforwardedVIP == nil ? master.forwardingProblem : nil
  }

  /// - Parameter node: The reporting node.
  func readinessFindings(on node: String) -> [Finding] {
    var list: [Finding] = []
    if let finding = unreachableVIP { list.add(.bad, finding.text, labels: [finding.master: "a VIP is unanswered"]) }
    for member in nodes {
      let severity: Finding.Severity = member.state == .master ? .bad : .warning
      list.add(severity, member.forwardingProblem, labels: [member.node: "does not forward"])
    }
    return list + masterFindings(on: node)
  }

  /// The warnings that a master may not serve its clients.
  func masterFindings(on node: String) -> [Finding] {
    var list: [Finding] = []
    for member in nodes where member.state == .master {
      let isPostponed = rideThrough?.hooksWait == true && !probes.contains(where: \.kind.asksService)
      if member.awaitsHook == true || isPostponed {
        list.add(.warning, "the hooks on \(member.node) have not finished, and no probe shows that its service is up")
      }
      // A provider that fails has its own finding.
      if member.awaitsCloud == true, member.providerFails != true {
        list.add(.warning, "the cloud has not yet confirmed that it sends clients to \(member.node)")
      }
      for probe in probes where probe.consequence.isWeight {
        list.add(.warning, pathFailure(of: probe, on: member, seenFrom: node))
      }
    }
    return list
  }

  /// A failure on the way to a master, whose `weight` has not moved the group.
  private func pathFailure(of probe: ProbeReport, on member: GroupNodeReport, seenFrom node: String) -> String? {
    let fails = { (results: [PeerProbeReport]) -> Bool in
      results.contains { $0.name == probe.name && $0.outcome.isFailure }
    }
    if fails(member.probes) {
      guard probe.kind == .gateway || probe.kind == .interface else { return nil }
      return "probe \(probe.name) fails on master \(member.node), so clients may not reach it"
    }
    guard let peers = probe.peers, peers.rule == .either else { return nil }
    let isUnreached: Bool = member.node == node ? peers.verdict == .failing : fails(member.found ?? [])
    return isUnreached ? "probe \(probe.name) fails from another node to master \(member.node)" : nil
  }
}
