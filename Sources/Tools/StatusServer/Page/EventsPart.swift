// What has happened, newest first, also before the agent last started.

import Base
import Control

struct EventsPart {
  /// How many events are shown at first sight; the others are folded.
  private static let unfolded: Int = 12

  private let events: [EventRecord]

  /// - Parameter events: Oldest first.
  init(_ events: [EventRecord]) { self.events = events.filter { $0.level != .debug }.reversed() }

  var html: HTML {
    let items: [HTML] = events.map(item)
    let earlier: [HTML] = Array(items.dropFirst(Self.unfolded))
    let fold: HTML =
      "<details id=\"earlier\"><summary>\(counted(earlier.count, "earlier event"))</summary><ol>\(earlier)</ol></details>"
    let list: HTML = "<ol>\(Array(items.prefix(Self.unfolded)))</ol>\(earlier.isEmpty ? "" : fold)"
    return """
      <section id="events" aria-labelledby="events-title"><h2 id="events-title">Events</h2>\
      \(items.isEmpty ? "<p class=\"faint\">No events yet.</p>" : list)\
      <p class="faint">Newest first, in UTC. <code>baton events --since 7d</code> shows more.</p></section>
      """
  }

  private func item(_ event: EventRecord) -> HTML {
    """
    <li class="\(event.level.rawValue)\(event.kind == "start" ? " start" : "")">\(timeElement(event.time)) \
    <span>\(event.message)</span></li>
    """
  }
}
