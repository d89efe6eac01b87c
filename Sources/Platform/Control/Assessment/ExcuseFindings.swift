// Findings about probes that fail without moving the group: why, and for how long.

extension ProbeReport {
  /// The result of the last attempt, unless it passed. Only an attempt that has passed has a latency.
  package var lastFailure: String? { latencyMicroseconds == nil ? lastOutcome?.rawValue : nil }

  /// The word to show in place of `passing` while attempts fail; nil if the verdict needs no such caveat.
  package var caveat: String? {
    guard verdict == .passing else { return nil }
    if full { return "full" }
    if excuse != nil { return "excused" }
    return lastFailure == nil ? nil : "suspect"
  }

  /// Says why the probe's failure does not move the group, and until when; nil without an excuse.
  package func excuseText(on node: String) -> String? {
    guard let excuse else { return nil }
    let failure: String = "probe \(name) fails on \(node)" + (lastFailure.map { " (\($0))" } ?? "")
    let end: String = excuse.until.map { " until \($0.timeOfDay) at the latest" } ?? ""
    return switch excuse.cause {
    case .stall: "\(failure), which is excused once\(end), because the host stalled"
    case .hook: "\(failure), which is excused\(end), because a hook may be restarting the service"
    case .debounce: "\(failure), which its `debounce` excuses\(end)"
    case .full:
      "probe \(name) is excused on \(node) as long as the full service lives, and lets a client in now and then"
    case .fullDatabase: "\(failure), which is excused as long as the same server runs and all others are replicas"
    case .notRun: "probe \(name) cannot run on \(node), so its last verdict stands\(end)"
    case .recheck: "\(failure), and the move waits\(end) for fresh results"
    case .followsVIP: "\(failure), and the move waits\(end), because the failure follows the VIP"
    case .shared: "probe \(name) began to fail on all nodes together, so it is no reason for a move"
    case .lastResort: "\(failure), so \(node) serves only while no other node can"
    case .other: "\(failure), which is excused\(end)"
    }
  }
}

extension GroupReport {
  /// The results of a node's probes. Heartbeats carry only verdicts, so the reporting node adds its caveats.
  package func outcomes(of member: GroupNodeReport, on node: String) -> [PeerProbeReport] {
    guard member.node == node else { return member.probes }
    return member.probes.map { result in
      let caveat: String? = probes.first { $0.name == result.name }?.caveat
      return PeerProbeReport(
        name: result.name,
        outcome: caveat.map(ProbeReport.Outcome.init(rawValue:)) ?? result.outcome
      )
    }
  }

  /// - Parameter node: The reporting node.
  func excuseFindings(on node: String) -> [Finding] {
    var list: [Finding] = []
    for member in nodes where member.full == true {
      let text = "the service on \(member.node) is full and turns new clients away; raise its connection limit"
      list.add(.warning, text, labels: [member.node: "service is full"])
    }
    for probe in probes where probe.consequence != .ignore { list.add(.warning, probe.excuseText(on: node)) }
    // The other findings say whether a node would take over, so only a bar that they do not name is left to explain.
    if probes.contains(where: { $0.excuse?.cause == .shared }),
      !nodes.contains(where: { $0.standsByUnhealthy == true }),
      nodes.contains(where: { $0.node != master && $0.state == .fault })
    {
      let bars: String = "a `master` or `before-promote` hook, a provider, a role or a fault of its own"
      list.add(.warning, "no node takes over meanwhile: \(bars) bars it")
    }
    for member in nodes where member.node != node && member.excusesFailure == true {
      let text = "a probe fails on \(member.node), which is excused; `baton status` there says why"
      list.add(.warning, text, labels: [member.node: "a failure is excused"])
    }
    for pattern in failurePatterns {
      let text: String =
        "the failure of probe \(pattern.probe) has followed the VIP to \(pattern.masters) masters in a row, "
        + "so moves for it wait; the likely cause is the clients' load, or a hook that restarts the service"
      list.add(pattern.clearsAt == nil ? .warning : .notice, text)
    }
    return list
  }

  /// How long the failures that follow the VIP hold a failback; nil if there are none.
  var patternWait: String? {
    guard !failurePatterns.isEmpty else { return nil }
    let ends: [Timestamp] = failurePatterns.compactMap(\.clearsAt)
    guard ends.count == failurePatterns.count, let end = ends.max() else { return "for five healthy minutes" }
    return "until \(end.timeOfDay)"
  }
}

extension Timestamp {
  /// `03:04:05 UTC`, rounded up. Without the milliseconds, a finding stays the same from one status to the next.
  fileprivate var timeOfDay: String {
    let text: String = Timestamp(milliseconds: milliseconds + 999).description
    return "\(text.dropFirst("2026-01-02T".count).prefix("03:04:05".count)) UTC"
  }
}
