// Merges events of many groups with one cause into one with a count, so that repetition does not hide other events.

import Base
import Control
import Election

/// Events of one moment that say the same of their groups.
package struct EventDigest {
  /// One at least.
  private var events: [Event]

  /// Up to so many groups are named one by one.
  package static let most = 8

  /// Sums up what came of one input, in the order of the first event of each cause.
  static func all(of events: [Event]) -> [EventDigest] {
    guard events.count > most else { return events.map { EventDigest(events: [$0]) } }
    var digests: [EventDigest] = []
    var positions: [String: Int] = [:]
    for event in events {
      if event.group != nil, let position = positions[event.cause] {
        digests[position].events.append(event)
      } else {
        if event.group != nil { positions[event.cause] = digests.count }
        digests.append(EventDigest(events: [event]))
      }
    }
    return digests.flatMap { $0.events.count > most ? [$0] : $0.events.map { EventDigest(events: [$0]) } }
  }

  /// Whether each event shows that another node serves one of these anycast groups.
  func showsOtherServer(of groups: Set<String>) -> Bool {
    events.allSatisfy { event in
      switch event {
      case .group(_, .transition(_, .master, _, .joined)): true
      case .group(let group, .masterSeen): groups.contains(group)
      default: false
      }
    }
  }

  func record(sequence: UInt64, at time: Timestamp) -> EventRecord {
    var record = events[0].record(sequence: sequence, at: time)
    guard events.count > 1 else { return record }
    let groups = events.compactMap(\.group).uniqued()
    if case .group(let group, .addressRepaired) = events[0] {
      record.fields = ["addresses": "\(events.count)"]
      record.message = "\(group): another program removed \(events.count) addresses; restored"
      if groups.count == 1 { return record }
    }
    record.group = nil
    record.groups = groups
    record.message = "\(groups.count) groups: \(events[0].cause)"
    record.fields["groups"] = "\(groups.count)"
    // Each group has its own.
    for key in ["term", "finished", "left"] { record.fields[key] = nil }
    return record
  }
}

extension Event {
  /// What the event says of its group, in the words of `message`.
  fileprivate var cause: String {
    switch self {
    case .group(_, .transition(let from, let to, _, let reason)): "\(from) -> \(to): \(reason)"
    case .group(_, .masterSeen(let node, _)): "\(node) is master"
    case .group(_, .drainEnded(let end, _, _, _, _)): "drain ended: \(end)"
    case .group(_, .unknownHolder(let mac)): GroupReport.waiting(forHolder: mac.description, of: "GROUP")
    case .group(_, .vipUnanswered(let node, _)): "\(node) no longer answers pings of the VIP"
    case .group(_, .addressRepaired): "another program removed addresses; restored"
    default: String(message.dropFirst((group ?? "").count + 2))
    }
  }
}
