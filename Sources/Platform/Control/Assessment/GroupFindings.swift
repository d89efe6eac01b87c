// Findings about one group.

import Base

extension GroupReport {
  /// - Parameter node: The reporting node.
  package func findings(on node: String) -> [Finding] {
    var list: [Finding] = []
    if master == nil, unknownHolder == nil { list.add(.bad, servedText) }
    list.add(.warning, unknownHolder.map { Self.waiting(forHolder: $0, of: name) })
    if servers.count > 1, !isAnycast { list.add(.bad, "split brain: \(servers.joined(separator: " and ")) are master") }
    list += addressFindings(on: node) + primaryFindings + providerFindings(on: node)
    for link in links { list += link.findings(on: node, servers: servers) }
    if let move = pendingMove, move.isUrgent {
      list.add(move.cause == .noMaster ? .bad : .warning, move.note(group: name))
    }
    for note in handoverOnly?.notes ?? [] { list.add(.warning, "\(note): \(Self.sameFile)") }
    list.add(.exposed, failoverProblem, isForecast: true)
    list += excuseFindings(on: node) + readinessFindings(on: node)
    list += serviceWarnings + nodes.flatMap { memberFindings($0, isHere: $0.node == node) }
    if Set(nodes.compactMap(\.eligible)) == [false], manualStandbys.isEmpty {
      let result: String? = servers.first.map {
        isAnycast ? ", so it is still \(servedText)" : ", so \($0) stays master"
      }
      list.add(.warning, "no reachable node is eligible" + (result ?? ""))
    }
    // A silent link is also among the warnings, which the metrics count.
    let said: [String] = list.map(\.text)
    for warning in warnings + (votes?.gaps ?? []) where !said.contains(warning) { list.add(.warning, warning) }
    if state == .fault, otherRole(of: node) == nil {
      let failing: [ProbeReport] = probes.filter { $0.verdict == .failing && $0.consequence == .ineligible }
      let probe: ProbeReport? = failing.first { $0.excuse?.cause != .shared } ?? failing.first
      let cause: String? = probe.map { "probe \($0.name) fails\($0.lastFailure.map { ": \($0)" } ?? "")" }
      list.add(.warning, "\(node) is in fault state: \(cause ?? reason)", isFault: true)
    }
    for probe in probes { list.add(.warning, probe.warning.map { "probe \(probe.name): \($0)" }) }
    list.add(.notice, bindProblem)
    for index in list.indices { list[index].groups = [name] }
    return list.merged
  }

  private static let sameFile = "use the same configuration on all nodes"

  private func memberFindings(_ member: GroupNodeReport, isHere: Bool) -> [Finding] {
    let node = member.node
    var list: [Finding] = []
    if let count = member.unrouted, count > 0 {
      let part: String = count < virtualAddresses.count ? " for \(counted(count, "VIP"))" : ""
      let isDown = member.state == .master && reachableServers.isEmpty
      let text: String =
        "\(node) has no BGP session\(part)\(isDown ? ", so the routers do not send clients there" : "")"
      list.add(isDown ? .bad : .warning, text, labels: [node: "lacks a BGP session"])
    } else if !isHere, let missing = member.missingSessions, missing > 0 {
      let text: String = "\(node) lacks \(counted(missing, "BGP session")); `baton status` there says why"
      list.add(.warning, text, labels: [node: "lacks a BGP session"])
    }
    if member.providerFails == true, !isHere {
      if member.awaitsCloud == true { list.add(.bad, "the cloud is not known to point at master \(node)") }
      let text = "the provider fails on \(node); `baton status` there says how"
      list.add(.warning, text, labels: [node: "provider fails"])
    }
    if isAnycast, member.state == .fault, !isHere {
      list.add(.warning, "\(node) does not serve: \(member.noStandbyReason ?? "not eligible")")
    }
    list.add(.warning, member.elsewhere.map { "\(node) has \($0) in a different group: \(Self.sameFile)" })
    guard let master = electedMaster else { return list }
    if let missing = member.missingAddresses {
      let effect = "no planned move goes there, and a failover loses VIPs"
      list.add(.warning, "the configuration of \(node) lacks \(missing): \(effect)")
    }
    // The master names these VIPs in its own warnings, and a silent link has its own finding.
    let lacking: Int = (member.lacking ?? 0) - silencedAddresses(of: node)
    if node == master, !isHere, lacking > 0 {
      let count = counted(lacking, "VIP")
      list.add(.warning, "nobody serves \(count) that master \(master) cannot use: see `baton status` there")
    }
    return list
  }

  private func addressFindings(on node: String) -> [Finding] {
    var list: [Finding] = []
    for address in virtualAddresses {
      switch presence(of: address, on: node) {
      case .expected, .draining: break
      case .missing: list.add(.bad, "\(address.address) on \(address.interface) is missing")
      case .stray: list.add(.bad, "\(address.address) on \(address.interface) is present though \(node) is not master")
      }
    }
    let unserved: String = abridged(virtualAddresses.filter(\.unserved).map(\.address), to: 4)
    if let master = electedMaster, !unserved.isEmpty {
      let text = "nobody serves \(unserved), which the configuration of master \(master) lacks"
      list.add(.warning, "\(text): \(Self.sameFile)")
    }
    return list
  }

  /// Findings about two primaries at once or a superseded primary, with their remedies.
  private var primaryFindings: [Finding] {
    // A server that is down may come back as a replica, which ends the matter.
    let former: [GroupNodeReport] = nodes.filter { $0.supersededBy != nil && primaries?.contains($0.node) == true }
    let notes: [String] = former.map { node in
      "the database on \(node.node) is superseded by the primary on \(node.supersededBy ?? ""), and "
        + (node.node == master
          ? "still has the VIPs, which `baton handover \(name)` moves for good" : "does not get the VIPs")
        + "; make it a replica, make the other replicate from it, or run `baton handover \(name) --to \(node.node) --force`"
    }
    guard primaryConflict == true, let primaries else { return notes.map { Finding(severity: .warning, text: $0) } }
    let unknown: String =
      "nothing shows which was promoted later; make one a replica, "
      + "or name the true primary with `baton handover \(name) --to NODE --force`"
    let texts: [String] = [Self.conflictNote(primaries)] + (notes.isEmpty ? [unknown] : notes)
    return [Finding(severity: .bad, text: texts.joined(separator: "; "))]
  }

  private func providerFindings(on node: String) -> [Finding] {
    guard let provider else { return [] }
    var list: [Finding] = []
    switch provider.view {
    case .elsewhere: list.add(.bad, "the cloud points at \(provider.holder ?? "another host"), not at master \(node)")
    case .nowhere: list.add(.bad, "the cloud points at no host, not at master \(node)")
    case .unknown where provider.moving && provider.failure != nil:
      list.add(.bad, "the cloud is not known to point at master \(node)")
    case .here, .unknown: break
    }
    let failure: String? = provider.failure.map {
      "provider \($0.action) \($0.kind == .throttled ? "is throttled" : "fails") on \(node): \($0.cause)"
    }
    list.add(.warning, failure, labels: [node: "provider fails"])
    return list
  }
}
