// The page: parts that each render themselves, so that a viewer is sent those that have changed. It is a document that
// needs no script; the script only puts new parts in the place of old ones.

import Base
import Control

struct Page: Sendable {
  /// A section of the page that can be replaced by itself.
  struct Part: Sendable {
    /// The `id` of its element.
    let name: String
    let html: HTML
    /// The ids in each of its lists. While they stay the same, only `items` can differ.
    var layout: [[String]] = []
    /// The elements of those lists, which can be replaced by themselves too.
    var items: [HTML] = []
  }

  /// What a browser's tab says.
  let title: String
  /// From top to bottom.
  let parts: [Part]

  /// - Parameters:
  ///   - view: What is known of the agent.
  ///   - now: When it is looked at.
  init(_ view: AgentView, at now: ContinuousClock.Instant = .now) {
    let problem = view.problem(at: now)
    guard let status = view.status else {
      title = "no response"
      let events: [Part] = view.history.isEmpty ? [] : [Part(name: "events", html: EventsPart(view.history).html)]
      parts = [Part(name: "verdict", html: Self.verdict(problem, asked: view.path, title))] + events
      return
    }
    let stale = problem.map { Staleness(problem: $0, age: view.age(at: now)) }
    let headline = Headline(status, availability: view.availability, services: view.services)
    let title = "\(stale == nil ? headline.title : "no response"): \(status.cluster)"
    self.title = title
    parts = [
      Part(
        name: "verdict",
        html: stale.map { Self.verdict(status, $0, title) }
          ?? Self.verdict(status, view.changes, headline, title)
      ),
      Part(name: "findings", html: Self.list(stale == nil ? headline.findings : headline.allFindings)),
      Part(name: "hosts", html: HostsPart(status: status, findings: headline.allFindings).html),
      GroupsPart(status, view.availability, down: headline.outage?.groups ?? []).part,
      Part(name: "routers", html: RoutersPart(status: status).html),
      Part(name: "services", html: ServicesPart(view.services).html),
      Part(name: "actions", html: ActionsPart(status: status, services: view.services, isStale: stale != nil).html),
      Part(name: "events", html: EventsPart(view.history).html),
    ]
  }

  /// Returns the elements that bring a viewer of an earlier page up to date.
  func changes(since earlier: Page?) -> HTML {
    HTML(
      parts.flatMap { (part: Part) -> [HTML] in
        guard let old = earlier?.parts.first(where: { $0.name == part.name }) else { return [part.html] }
        guard !part.items.isEmpty, part.layout == old.layout else { return part.html == old.html ? [] : [part.html] }
        return zip(part.items, old.items).compactMap { $0 == $1 ? nil : $0 }
      }
    )
  }

  /// Why the displayed data is out of date, and how old it is.
  struct Staleness {
    let problem: ControlError
    let age: Duration
  }

  // MARK: Parts

  private static func verdict(_ problem: ControlError?, asked path: String, _ title: String) -> HTML {
    """
    <header id="verdict" class="stale" data-title="\(title)"><h1>No response</h1>\
    <p role="status">\(problem?.description ?? "batond has not responded yet on \(path)")</p>\
    <p class="faint">\(problem?.hint ?? "")</p></header>
    """
  }

  private static func html(_ headline: Headline) -> HTML {
    guard let outage = headline.outage else {
      return "<h1>\(headline.title)</h1>\(headline.summary.map { "<p>\($0)</p>" as HTML } ?? "")"
    }
    let causes: [HTML] = outage.causes.map { subject, text in
      "<p class=\"cause\">\(subject.map { "<b>\($0):</b> " as HTML } ?? "")\(text)</p>"
    }
    return "<h1>\(outage.heading)</h1>\(causes)"
  }

  private static func verdict(
    _ status: StatusReport,
    _ changes: [MasterChange],
    _ headline: Headline,
    _ title: String
  ) -> HTML {
    """
    <header id="verdict" class="\(headline.severity == .notice ? "good" : headline.severity.tone)" data-title="\(title)"><p class="cluster">\(status.cluster)</p>\
    <div role="status">\(html(headline))</div>\
    \(changes.map { line($0, at: status.time) })\
    <p class="faint">as seen from \(status.node) at <time datetime="\(status.time)">\(clock(status)) UTC</time></p></header>
    """
  }

  private static func verdict(_ status: StatusReport, _ stale: Staleness, _ title: String) -> HTML {
    let age = Duration.seconds(stale.age.components.seconds).readable
    return """
      <header id="verdict" class="stale" data-title="\(title)"><p class="cluster">\(status.cluster)</p>\
      <h1>No response from \(status.node) for \(age)</h1>\
      <p role="status">The data below is from \(clock(status)) UTC and may be out of date.</p>\
      <p>\(stale.problem.description). \(stale.problem.hint ?? "")</p></header>
      """
  }

  private static func line(_ change: MasterChange, at now: Timestamp) -> HTML {
    let kind: String =
      change.isDrill ? "drill" : change.isPlanned.map { $0 ? "handover" : "failover" } ?? "change of master"
    let age: String = coarse(now - change.time)
    let time: String = change.wasMissed ? "before the agent started \(age) ago" : "\(age) ago"
    // The line names both nodes already.
    let cause: String? = change.cause?.replacing("handed over to \(change.to): ", with: "")
      .replacing("handed over by \(change.from): ", with: "")
    let outage: String = change.outage.map { "\(change.isPlanned == true ? " in" : ", outage") \($0.readable)" } ?? ""
    return """
      <p class="change"><b>Last \(kind) \(time):</b> \(change.group) from \(change.from) to \(change.to)\(outage)\
      \(cause.map { " (\($0))" } ?? "")</p>
      """
  }

  private static func clock(_ status: StatusReport) -> Substring { "\(status.time)".dropFirst(11).prefix(8) }

  private static func list(_ findings: [Finding]) -> HTML {
    let items = findings.map { finding -> HTML in
      let links: [HTML] = finding.groups.map { " <a href=\"#group-\($0)\">\($0)</a>" }
      let (groups, rest) = (HTML(links.prefix(8)), HTML(links.dropFirst(8)))
      let more: HTML = rest.isEmpty ? "" : "<details><summary>and \(links.count - 8) more</summary>\(rest)</details>"
      return """
        <li class="\(finding.severity.tone)">\(finding.text)\
        \(finding.groups.isEmpty ? "" : ": \(groups)" as HTML)\(more)</li>
        """
    }
    guard !items.isEmpty else { return "<ul id=\"findings\" hidden></ul>" }
    return "<ul id=\"findings\" aria-label=\"Problems\">\(items)</ul>"
  }
}

extension Finding.Severity {
  /// The CSS class.
  var tone: String { self == .bad ? "bad" : self == .notice ? "note" : "warning" }
}
