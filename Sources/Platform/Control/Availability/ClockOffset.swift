// Estimates the offset between two hosts' wall clocks from events that both journals record: one node becomes master in
// a term, and the other sees it.

import Base

/// The changes of master in a journal.
private struct Terms {
  struct Key: Hashable {
    let group: String
    let term: UInt64
  }

  /// When its own node became master, and when it saw another one do so.
  var own: [Key: Int64] = [:]
  var seen: [Key: Int64] = [:]

  /// A master that is seen this soon after first contact may have been elected long before.
  private static let news: Duration = .seconds(5)

  init(_ records: [EventRecord]) {
    var heardSince = Timestamp(milliseconds: 0)
    // The journal may have a returning peer's report before its return.
    var unheard: Set<String> = []
    for record in records {
      if record.kind == .start || record.peer?.became == .alive { heardSince = record.time }
      if let peer = record.peer, let node = peer.node {
        if peer.became == .dead { unheard.insert(node) } else { unheard.remove(node) }
      }
      guard let group = record.group, let term = record.transition?.term ?? record.master?.term else { continue }
      let key = Key(group: group, term: term)
      if record.transition?.to == .master { own[key] = record.time.milliseconds }
      if let node = record.master?.node, record.level == .info, !unheard.contains(node),
        record.time - heardSince > Self.news
      {
        seen[key] = record.time.milliseconds
      }
    }
  }
}

extension [EventRecord] {
  /// The records with the times that another journal's clock would have given them.
  package func aligned(to other: [EventRecord]) -> [EventRecord] {
    let here = Terms(self)
    let there = Terms(other)
    let offsets =
      here.own.compactMap { key, time in there.seen[key].map { $0 - time } }
      + here.seen.compactMap { key, time in there.own[key].map { $0 - time } }
    guard !offsets.isEmpty else { return self }
    let median = offsets.sorted()[offsets.count / 2]
    return map { record in
      var record = record
      record.time = record.time + .milliseconds(median)
      return record
    }
  }
}
