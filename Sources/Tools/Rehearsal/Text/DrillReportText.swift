// The end of a drill's output: the table, the verdict, and what is left.

import Base

extension DrillReport {
  package var lines: [String] {
    guard result != .planned else { return ["Dry run: nothing was changed."] }
    var lines: [String] = steps.isEmpty ? [] : [""] + DrillTable(steps: steps).lines + [""]
    if steps.contains(where: { $0.connections.hung > 0 }) {
      lines.append(
        "A hung connection was broken and not reset: check `reset-connections`, and the new master's output firewall."
      )
    }
    lines += result == .passed ? passedVerdict : failedVerdict
    guard leftovers.isEmpty else { return lines + ["Not as the drill found it:"] + leftovers.map { "  " + $0 } }
    return lines + [
      steps.isEmpty
        ? "Nothing was changed."
        : "Groups, services and failback are as the drill found them."
    ]
  }

  private var passedVerdict: [String] {
    let gap: String = (steps.map(\.outageMilliseconds).max() ?? 0).readableMilliseconds
    let result = "The longest gap was \(gap), measured with \(methods)."
    let gaps: [String] = notMeasured.map { "Not measured: \($0)." }
    let pinged: [String] = onlyPinged + onlyPingedAddresses
    guard !pinged.isEmpty else {
      return ["Passed\(gaps.isEmpty ? "" : ", but not everything was measured"). \(result)"] + gaps
    }
    return [
      "Passed, but only pings were measured for \(abridged(pinged, to: 8)). \(result)",
      "Pings do not show that clients reach the service. To test that, name its TCP port with --port.",
    ] + gaps
  }

  private var failedVerdict: [String] {
    let reason = "Failed: \(failure?.message ?? "the cluster is not as the drill found it")"
    guard let outage = totalOutage else { return [reason] }
    let time: String = outage.milliseconds.readableMilliseconds
    if !outage.ended {
      return [reason, "In all, \(outage.target) failed for at least \(time), and may still be failing."]
    }
    guard outage.milliseconds > 0 else {
      return [reason, "No request failed during the drill, measured with \(methods)."]
    }
    return [reason, "In all, \(outage.target) failed for \(time) during the drill, including the way back."]
  }

  /// Such as "pings, HTTP requests and TCP connects to ports 80, 443".
  private var methods: String {
    let all: [Measurement] = steps.flatMap(\.measurements)
    let ports: [String] = all.filter { $0.kind == .tcp }.compactMap(\.port).sorted().uniqued().map { "\($0)" }
    var parts: [String] = all.contains { $0.kind == .ping } ? ["pings"] : []
    if all.contains(where: { $0.kind == .http }) { parts.append("HTTP requests") }
    if !ports.isEmpty { parts.append("TCP connects to port\(ports.count > 1 ? "s" : "") \(abridged(ports, to: 8))") }
    guard let last = parts.popLast() else { return "no target" }
    return parts.isEmpty ? last : "\(parts.joined(separator: ", ")) and \(last)"
  }
}

extension DrillReport.Step {
  var summary: String {
    if let failure { return "failed: \(failure.message)" }
    return measurements.isEmpty ? "not measured" : "longest gap \(outageMilliseconds.readableMilliseconds)"
  }
}

extension Int {
  var readableMilliseconds: String { self < 1000 ? "\(self) ms" : Duration.milliseconds(self).readable }
}
