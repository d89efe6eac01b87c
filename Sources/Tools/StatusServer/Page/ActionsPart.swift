// Each button carries its request and confirmation text, so the script knows nothing about the cluster.

import Control

/// What an operator can do from the page, as things stand.
struct ActionsPart {
  let status: StatusReport
  let services: ServicesReport?
  /// Whether the status is out of date, and no ground for a decision.
  let isStale: Bool

  var html: HTML {
    guard status.actions, !isStale else { return "<section id=\"actions\" hidden></section>" }
    return """
      <section id="actions" aria-labelledby="actions-title"><h2 id="actions-title">Actions</h2>\
      <ul>\(maintenance)\(status.groups.flatMap(handovers))\(drains)</ul></section>
      """
  }

  private var maintenance: HTML {
    let isOn: Bool = status.maintenance.on
    return Self.button(
      isOn ? "End maintenance on \(status.node)" : "Start maintenance on \(status.node)",
      effect: isOn
        ? "\(status.node) can become master again, and groups that preempt may move back to it."
        : "\(status.node) hands over its groups, and takes none until maintenance ends.",
      .maintenance,
      ["on": "\(!isOn)"]
    )
  }

  private func handovers(_ group: GroupReport) -> [HTML] {
    let source: String = group.master.map { " from \($0)" } ?? ""
    return (group.successors + group.manualStandbys).map { standby in
      Self.button(
        "Hand \(group.name) over to \(standby.node)",
        effect: "The VIPs of \(group.name) move\(source) to \(standby.node).",
        .handover,
        ["group": group.name, "to": standby.node]
      )
    }
  }

  private var drains: [HTML] {
    (services?.groups ?? []).flatMap { group in
      group.services.flatMap { service in service.servers.map { drain($0, of: service.name, in: group.name) } }
    }
  }

  private func drain(_ server: ServerReport, of service: String, in group: String) -> HTML {
    let isOn: Bool = server.drain != nil
    return Self.button(
      "\(isOn ? "Stop draining" : "Drain") \(server.name) in \(group)/\(service)",
      effect: isOn
        ? "The server gets new connections again while its probe passes."
        : "No node sends new connections to the server; open ones continue.",
      .drain,
      ["group": group, "service": service, "server": server.name, "on": "\(!isOn)"]
    )
  }

  private static func button(
    _ label: String,
    effect: String,
    _ action: Action,
    _ parameters: KeyValuePairs<String, String>
  ) -> HTML {
    let attributes: [HTML] = parameters.map { " data-\($0.key)=\"\($0.value)\"" }
    return """
      <li><button type="button" data-action="\(action.rawValue)" data-effect="\(effect)"\(attributes)>\(label)</button></li>
      """
  }
}
