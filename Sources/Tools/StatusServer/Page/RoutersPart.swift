// The reporting node's BGP sessions.

import Base
import Control

struct RoutersPart {
  let status: StatusReport

  var html: HTML {
    guard let bgp = status.bgp else { return "<section id=\"routers\" hidden></section>" }
    return """
      <section id="routers" aria-labelledby="routers-title">\
      <h2 id="routers-title">BGP sessions of \(status.node) (AS \("\(bgp.autonomousSystem)"))</h2>\
      <ul class="groups">\(bgp.sessions.map(item))</ul></section>
      """
  }

  private func item(_ session: BGPSessionReport) -> HTML {
    let notes: [HTML] = (session.trouble.map { [$0] } ?? session.withheld).map { "<li>\($0)</li>" }
    let span: String = session.since.map { " for \(coarse(status.time - $0))" } ?? ""
    let facts: String = session.isUp ? ", \(session.announcedText) announced" : ""
    let past: String? = session.isUp ? session.lastError?.message : nil
    return """
      <li class="\(!session.isUp ? "bad" : notes.isEmpty ? "good" : "warning")"><h3>\(session.peer)</h3>\
      <p class="addresses">\((["AS \(session.autonomousSystem)"] + session.families).joined(separator: ", "))</p>\
      <p class="holder"><b>\(session.isUp ? "established" : "down")</b>\(span)\(facts)</p>\
      \(past.map { "<p class=\"reason\">last error: \($0)</p>" as HTML } ?? "")\
      \(notes.isEmpty ? "" : "<ul class=\"notes\">\(notes)</ul>" as HTML)</li>
      """
  }
}
