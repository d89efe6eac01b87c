// When each node was last master of each group. The journal's records tell it, but the journal rotates, so the result
// is kept in the state file.

/// Follows the masters of groups through one node's records.
package struct LastServed: Sendable {
  package struct Entry: Codable, Hashable, Sendable {
    /// The node whose time as master has no known end yet.
    var master: String?
    /// The last moment at which each node is known to have been master.
    package internal(set) var times: [String: Timestamp] = [:]

    fileprivate mutating func change(to successor: String?, at time: Timestamp) {
      if let master { times[master] = time }
      if let successor { times[successor] = time }
      master = successor
    }
  }

  /// By group.
  package private(set) var entries: [String: Entry]
  /// The masters when the previous agent ended, by group. Records of this agent will tell when that was.
  private let formerMasters: [String: String]
  private var local: String = ""
  private var nodes: Set<String> = []
  private var groups: Set<String> = []

  /// - Parameter stored: The entries that the previous agent left.
  package init(_ stored: [String: Entry] = [:]) {
    formerMasters = stored.compactMapValues(\.master)
    entries = stored.mapValues { Entry(master: nil, times: $0.times) }
  }

  /// Forgets all other nodes and groups, since a name that returns may mean another host or service.
  package mutating func configure(local: String, nodes: Set<String>, groups: Set<String>) {
    (self.local, self.nodes, self.groups) = (local, nodes, groups)
    entries = entries.filter { groups.contains($0.key) }.mapValues { entry in
      Entry(
        master: entry.master.flatMap { nodes.contains($0) ? $0 : nil },
        times: entry.times.filter { nodes.contains($0.key) }
      )
    }
  }

  /// - Returns: Whether an entry has changed.
  package mutating func take(_ record: EventRecord) -> Bool {
    var isChanged: Bool = false
    for (sighting, time) in record.sightings {
      let named: [String]? = record.groups ?? record.group.map { [$0] }
      for group in named?.filter(groups.contains) ?? Array(entries.keys) {
        let next: Entry = entry(of: group, after: sighting, at: time)
        if next != entries[group] ?? Entry() { (entries[group], isChanged) = (next, true) }
      }
    }
    return isChanged
  }

  private func entry(of group: String, after sighting: Sighting, at time: Timestamp) -> Entry {
    var entry: Entry = entries[group] ?? Entry()
    switch sighting {
    case .taken: entry.change(to: local, at: time)
    case .released, .heldByStranger: entry.change(to: nil, at: time)
    // With VRRP, the master may be a router outside the cluster.
    case .held(let node, _): entry.change(to: nodes.contains(node) ? node : nil, at: time)
    case .vacant(let span): entry.change(to: nil, at: time + (.zero - span))
    case .lost(let node, let silence, _):
      if entry.master == node { entry.change(to: nil, at: time + (.zero - silence)) }
    case .ended:
      if let node = formerMasters[group], let known = entry.times[node] { entry.times[node] = max(known, time) }
    case .began, .shared, .cutOff: break
    }
    return entry
  }
}

extension GroupReport {
  /// `beta was last master 3 d ago`; nil with anycast, and without other nodes than the master.
  package func lastServedNote(at now: Timestamp, _ format: (Duration) -> String) -> String? {
    let parts: [String] = nodes.filter { $0.state != .master && $0.node != master }.map { member in
      member.lastServed.map { "\(member.node) was last master \(format(max(now - $0, .zero))) ago" }
        ?? "\(member.node) has never been seen as master"
    }
    return isAnycast || parts.isEmpty ? nil : parts.joined(separator: "; ")
  }
}
