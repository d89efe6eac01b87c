// One node at a glance: its role, what its probes find, and what keeps it from serving.

import Base
import Control

/// Draws a node.
struct HostCard {
  /// A CSS class.
  private enum Tone: String { case good, warning, bad, stale }

  /// The most groups, probes and notes that are named one by one.
  private static let limit = 6

  private let node: NodeReport
  private let status: StatusReport
  private let findings: [Finding]
  /// The node's groups, each with the node's own report for it.
  private let parts: [(group: GroupReport, member: GroupNodeReport)]

  init(_ node: NodeReport, in status: StatusReport, findings: [Finding]) {
    self.node = node
    self.status = status
    self.findings = findings
    parts = status.groups.compactMap { group in group.member(node.name).map { (group, $0) } }
  }

  var html: HTML {
    let notes: [String] = self.notes
    let faulted: [String] = parts.filter {
      $0.member.state == .fault && $0.member.otherRole == nil && !node.maintenance
    }.map(\.group.name)
    let isHealthy: Bool = node.state == .alive && notes.isEmpty && !probes.contains(where: Self.isFailing)
    let tone: Tone = node.state == .dead || !faulted.isEmpty ? .bad : isHealthy ? .good : .warning
    let held: [String] = status.groups.filter { $0.electedMaster == node.name }.map(\.name)
    let served: [String] = parts.filter { $0.group.isAnycast && $0.member.state == .master }.map(\.group.name)
    let manual: [String] = parts.filter { $0.member.awaitsHandover == true }.map(\.group.name)
    let next: [String] = status.groups.filter { $0.standbys.contains { $0.node == node.name } }.map(\.name)
    let items: [HTML] = Self.shortened(notes).map { "<li>\($0)</li>" }
    let keys: String = (node.keyIDs ?? []).map { "\($0)" }.joined(separator: ", ")
    // Keys are hidden in the usual case, where all nodes have the same single key.
    let showsKeys: Bool = !keys.isEmpty && status.nodes.contains { $0.keyIDs ?? node.keyIDs != node.keyIDs?.suffix(1) }
    return """
      <div id="host-\(node.name)" class="host \(tone.rawValue)\(node.role == .witness ? " witness" : "")">\
      <h3>\(node.name) <span class="state">\(state)</span></h3>\
      \(node.role == .witness ? "<p><b>witness</b>: votes, holds no VIPs</p>" : "" as HTML)\
      \(list("master", "of", held))\(list("serves", "anycast", served))\(list("standby", "for", next))\
      \(list("standby", "by handover for", manual))\(list("fault", "in", faulted))\(probeList)\
      \(items.isEmpty ? "" : "<ul class=\"notes\">\(items)</ul>" as HTML)\
      \(showsKeys ? "<p class=\"faint\">key ids \(keys)</p>" : "" as HTML)</div>
      """
  }

  private var state: String { node.isHere ? "this host" : node.state == .unknown ? "never seen" : node.state.rawValue }

  private func list(_ role: String, _ word: String, _ groups: [String]) -> HTML {
    guard !groups.isEmpty else { return "" }
    guard groups.count <= Self.limit else { return "<p><b>\(role)</b> \(word) \(groups.count) groups</p>" }
    return "<p><b>\(role)</b> \(word)\(groups.map { " <a href=\"#group-\($0)\">\($0)</a>" as HTML })</p>"
  }

  private static func shortened(_ texts: [String]) -> [String] {
    texts.count > limit ? texts.prefix(limit) + ["and \(texts.count - limit) more"] : texts
  }

  // MARK: Probes

  /// Nothing is known of a node that is not heard.
  private var probes: [(text: String, tone: Tone)] {
    parts.filter { $0.member.state != nil }.flatMap { group, member in
      member.probes.map { probe -> (text: String, tone: Tone) in
        let name: String = parts.count > 1 ? "\(group.name)/\(probe.name)" : probe.name
        let own: ProbeReport? = node.isHere ? group.probes.first { $0.name == probe.name } : nil
        if let caveat = own?.caveat { return ("\(name): \(caveat)", .warning) }
        guard probe.outcome != .passed else { return (name, .good) }
        if let role = member.otherRole, probe.outcome == .wrongRole { return ("\(name): \(role)", .good) }
        guard probe.outcome != .unknown else { return ("\(name): no result", .stale) }
        return ("\(name): \(own?.lastFailure ?? probe.outcome.rawValue)", .bad)
      }
    }
  }

  private static func isFailing(_ probe: (text: String, tone: Tone)) -> Bool {
    probe.tone == .bad || probe.tone == .warning
  }

  private var probeList: HTML {
    var shown: [(text: String, tone: Tone)] = probes
    if shown.count > Self.limit {
      let failing = shown.filter(Self.isFailing)
      let passing = shown.count { $0.tone == .good }
      let unknown: Int = shown.count - failing.count - passing
      shown = Self.shortened(failing.map(\.text)).map { ($0, Tone.bad) }
      if unknown > 0 { shown.append(("\(counted(unknown, "probe")) without a result", .stale)) }
      if passing > 0 { shown.append((counted(passing, "probe"), .good)) }
    }
    guard !shown.isEmpty else { return "" }
    // The mark conveys the state without relying on colour.
    let items: [HTML] = shown.map { text, tone in
      "<li class=\"\(tone.rawValue)\">\(tone == .good ? "✓" : tone == .bad ? "✗" : "?") \(text)</li>"
    }
    return "<ul class=\"probes\" aria-label=\"Probes of \(node.name)\">\(items)</ul>"
  }

  // MARK: Notes

  private var notes: [String] {
    var notes: [String] = []
    if node.maintenance {
      let end: Timestamp? = node.isHere ? status.maintenance.until : node.maintenanceUntil
      notes.append("in maintenance" + (end.map { " for \(coarse($0 - status.time)) more" } ?? ""))
    }
    notes += findings.compactMap { $0.labels[node.name] }.uniqued()
    for (group, member) in parts where member.state != nil {
      let place: String = parts.count > 1 ? " (\(group.name))" : ""
      notes += (member.failedHooks ?? []).map { "hook \($0) failed\(place)" }
      if let reason = member.noStandbyReason, member.otherRole == nil, !node.maintenance {
        notes.append("\(group.unfitLabel)\(place): \(reason)")
      }
    }
    return notes
  }
}
