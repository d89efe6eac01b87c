// Lists virtual services like `baton services`, those needing attention first. In a long list the rest are folded.

import Base
import Control

struct ServicesPart {
  /// The limit on healthy services shown without folding.
  private static let unfolded = 10

  /// Nil when nothing is known of services.
  private let report: ServicesReport?

  init(_ report: ServicesReport?) { self.report = report }

  private enum Tone: String { case good, warning, bad }

  /// The element is there also without services, because its place among the others is fixed.
  var html: HTML {
    guard let report, report.groups.contains(where: { !$0.services.isEmpty }) else {
      return "<section id=\"services\" hidden></section>"
    }
    let services = report.groups.flatMap { group in
      group.services.map { (tone: tone($0, in: group, report), html: item($0, in: group, report)) }
    }
    let unhealthy = services.filter { $0.tone != .good }.map(\.html)
    let healthy = services.filter { $0.tone == .good }.map(\.html)
    let rest: HTML =
      healthy.count > Self.unfolded
      ? "<details id=\"well-services\"><summary>\(healthy.count) healthy services</summary><ul class=\"groups\">\(healthy)</ul></details>"
      : "<ul class=\"groups\">\(healthy)</ul>"
    return """
      <section id="services" aria-labelledby="services-title"><h2 id="services-title">Services</h2>\
      \(report.countersProblem.map { "<p class=\"faint\">\($0)</p>" as HTML } ?? "")\
      \(unhealthy.isEmpty ? "" : "<ul class=\"groups\">\(unhealthy)</ul>" as HTML)\(healthy.isEmpty ? "" : rest)</section>
      """
  }

  private func tone(_ service: ServiceReport, in group: ServicesOfGroup, _ report: ServicesReport) -> Tone {
    switch group.severity(of: service, by: report.node) {
    case .bad: .bad
    case .notice, .warning, .exposed: .warning
    case nil: service.servers.contains { $0.verdict == .failing } ? .warning : .good
    }
  }

  private func item(_ service: ServiceReport, in group: ServicesOfGroup, _ report: ServicesReport) -> HTML {
    let name = "\(group.name)/\(service.name)"
    let rate = service.counted.map { ", \($0.connectionsPerSecond) new per second" } ?? ""
    return """
      <li id="service-\(name)" class="\(tone(service, in: group, report).rawValue)">\
      <h3>\(name)</h3><p class="addresses">\(service.traffic.joined(separator: ", "))</p>\
      <p class="holder"><b>\(service.state.words)</b>, \(group.note(on: service, by: report.node).text)</p>\
      <p class="reason">\(counted(service.connections, "connection"))\(rate)</p>\
      <table class="servers"><thead><tr><th scope="col">server</th><th scope="col">state</th><th scope="col">weight</th>\
      <th scope="col">connections</th><th scope="col">new/s</th><th scope="col"><span class="unseen">note</span></th></tr></thead>\
      <tbody>\(service.servers.map { server($0, at: report.time) })</tbody></table></li>
      """
  }

  private func server(_ server: ServerReport, at now: Timestamp) -> HTML {
    let tone: Tone = server.drain != nil ? .warning : server.verdict == .failing ? .bad : .good
    let number = { (number: (any BinaryInteger)?) in number.map { "\($0)" } ?? "–" }
    return """
      <tr><th scope="row">\(server.name)</th><td class="state \(tone.rawValue)">\(server.state)</td>\
      <td>\(number(server.share))</td><td>\(number(server.connections))</td>\
      <td>\(number(server.counted?.connectionsPerSecond))</td><td>\(server.note(at: now))</td></tr>
      """
  }
}
