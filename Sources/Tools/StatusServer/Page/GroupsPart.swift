// Lists groups with their reasons. Groups that need attention come first; in a long list the rest are folded.

import Base
import Control

struct GroupsPart {
  /// The limit on healthy groups shown without folding.
  private static let unfolded = 20

  private let status: StatusReport
  /// By the group's name.
  private let availability: [String: AvailabilityReport]
  private let down: Set<String>

  init(_ status: StatusReport, _ availability: [AvailabilityReport], down: Set<String> = []) {
    self.status = status
    self.down = down
    self.availability = Dictionary(availability.map { ($0.group, $0) }, uniquingKeysWith: { first, _ in first })
  }

  var part: Page.Part {
    let judged = status.groups.map { ($0, $0.findings(on: status.node)) }
    let lists: [[(GroupReport, [Finding])]] = [judged.filter { !$0.1.isEmpty }, judged.filter { $0.1.isEmpty }]
    let unhealthy: [HTML] = lists[0].map(item)
    let healthy: [HTML] = lists[1].map(item)
    let rest: HTML =
      healthy.count > Self.unfolded
      ? "<details id=\"well\"><summary>\(healthy.count) healthy groups</summary><ul class=\"groups\">\(healthy)</ul></details>"
      : "<ul class=\"groups\">\(healthy)</ul>"
    let html: HTML = """
      <section id="groups" aria-labelledby="groups-title"><h2 id="groups-title">Groups</h2>\
      \(unhealthy.isEmpty ? "" : "<ul class=\"groups\">\(unhealthy)</ul>" as HTML)\(healthy.isEmpty ? "" : rest)</section>
      """
    return Page.Part(name: "groups", html: html, layout: lists.map { $0.map { $0.0.name } }, items: unhealthy + healthy)
  }

  private func item(_ group: GroupReport, _ findings: [Finding]) -> HTML {
    let addresses = group.addressTexts.joined(separator: ", ")
    let next = group.standbyNames.joined(separator: ", ")
    let time = status.takeoverTime(of: group).map { " (failover within \($0.readable))" } ?? ""
    let announced: Int = group.virtualAddresses.count { $0.announced == true }
    return """
      <li id="group-\(group.name)" class="\(down.contains(group.name) ? "bad" : findings.first?.severity.tone ?? "good")">\
      <h3>\(group.name)</h3><p class="addresses">\(addresses)</p>\
      <p class="holder">\(group.holder.prefix)<b>\(group.holder.subject)</b>\
      \(next.isEmpty ? "" : ", standby \(next)\(time)")</p>\
      <p class="reason">\(status.plainState(in: group, for: coarse(status.time - group.since)))</p>\
      \(announced == 0 ? "" : "<p class=\"resets\">\(status.node) announces \(counted(announced, "VIP")) by BGP</p>" as HTML)\
      \(group.lastServedNote(at: status.time, coarse).map { "<p class=\"resets\">\($0)</p>" as HTML } ?? "")\
      \(group.moveNotes.map { "<p class=\"resets\">\($0)</p>" as HTML })\
      \(group.providerNote(on: status.node).map { "<p class=\"resets\">\($0)</p>" as HTML } ?? "")\
      \(availability[group.name].map { AvailabilityPart($0).html } ?? "")\(details(group))</li>
      """
  }

  /// What every node says of itself, and what the probes here find.
  private func details(_ group: GroupReport) -> HTML {
    let nodes = group.nodes.map { node -> HTML in
      let priority = node.effectivePriority.map { $0 == node.priority ? "\($0)" : "\($0) of \(node.priority)" }
      let outcomes: [PeerProbeReport] = group.outcomes(of: node, on: status.node)
      let failing = outcomes.filter { $0.outcome != .passed }.map { "\($0.name): \($0.outcome)" }
      return """
        <tr><th scope="row">\(node.node)</th><td>\(node.state.map { group.role(for: $0, of: node.node) } ?? "unreachable")</td>\
        <td>\(priority ?? "\(node.priority)")</td>\
        <td>\(node.probes.isEmpty ? "none" : failing.isEmpty ? "all passed" : failing.joined(separator: ", "))</td></tr>
        """
    }
    return """
      <details id="more-\(group.name)"><summary>nodes<span class="unseen"> of \(group.name)</span></summary><table><thead><tr>\
      <th scope="col">node</th><th scope="col">state</th><th scope="col">priority</th><th scope="col">probes</th></tr></thead>\
      <tbody>\(nodes)</tbody></table></details>
      """
  }
}
