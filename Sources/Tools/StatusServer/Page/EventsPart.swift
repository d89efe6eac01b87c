// What has happened, newest first, also before the agent last started.

import Base
import Control

struct EventsPart {
  /// How many events are shown at first sight; the others are folded.
  private static let unfolded = 12

  private var events: [(last: EventRecord, count: Int)] = []

  /// - Parameter events: Oldest first.
  init(_ events: [EventRecord]) {
    // A warning that recurs while nothing else happens is shown once.
    var places: [String: Int] = [:]
    var outageStarts: [String: Timestamp] = [:]
    for event in events.reversed() where event.level != .debug {
      if event.kind == .outage, let outage = event.outage, outage.length != nil, let age = outage.age,
        let group = event.group
      {
        // A restarted master knows only the end of an outage, and a later event has all of it.
        let start: Timestamp = event.time + (.zero - age)
        if let whole = outageStarts[group], whole < start, outage.origin == .unknown { continue }
        outageStarts[group] = start
      }
      if let place = places[event.message] {
        self.events[place].count += 1
        continue
      }
      if event.level == .warning || event.level == .error {
        places[event.message] = self.events.count
      } else {
        places = [:]
      }
      self.events.append((event, 1))
    }
  }

  var html: HTML {
    let items: [HTML] = events.map { item($0.last, count: $0.count) }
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

  private func item(_ event: EventRecord, count: Int) -> HTML {
    """
    <li class="\(event.level.rawValue)\(event.kind == .start ? " start" : "")">\(timeElement(event.time)) \
    <span>\(event.plainMessage)\(count > 1 ? " (\(count) times)" : "")</span></li>
    """
  }
}
