// The picture of the cluster: the host that reports, the others, and the paths between them.

import Base
import Control

struct HostsPart {
  let status: StatusReport
  let findings: [Finding]

  var html: HTML {
    let here = status.nodes.filter(\.isHere).map(host)
    let others = status.nodes.filter { !$0.isHere }.map { node -> HTML in
      """
      <li><ul class="paths" aria-label="Paths from \(status.node) to \(node.name)">\(node.paths.map(path))</ul>\(host(node))</li>
      """
    }
    return """
      <section id="hosts" aria-labelledby="hosts-title"><h2 id="hosts-title">Hosts</h2>\
      <div class="map">\(here)<ul class="others">\(others)</ul></div></section>
      """
  }

  private func host(_ node: NodeReport) -> HTML { HostCard(node, in: status, findings: findings).html }

  private func path(_ path: PathReport) -> HTML {
    let loss = max(path.lossInPercent ?? 0, path.lossOutPercent ?? 0)
    var facts: [String] = []
    switch path.state {
    case .unknown: facts.append("no heartbeats yet")
    case .down: facts.append("down")
    case .up, .suspect:
      if path.state == .suspect { facts.append("heartbeat overdue") }
      if let time = path.roundTripMicroseconds { facts.append(Duration.microseconds(time).readable) }
      if path.lossInPercent != nil { facts.append(loss < 0.05 ? "no loss" : "\(Int(loss.rounded(.up))) % loss") }
    }
    let isHealthy = path.state == .up && loss < 5 && path.problem == nil
    return """
      <li class="\(isHealthy ? "good" : path.state == .down ? "bad" : "warning")"><b>\(facts.joined(separator: ", "))</b> \
      <span>\(path.local)&nbsp;– \(path.remote)</span></li>
      """
  }
}
