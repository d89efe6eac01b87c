// Which addresses another node has in which groups. Nodes tell each other only while their configurations differ: a group may
// have another name there, or an address may be in another group. Docs/Explanation/Disagreement.md says what follows.

import Vocabulary

/// The groups of one other node, as it reports them.
struct PeerAssignment: Hashable, Codable, Sendable {
  /// One of its groups.
  struct Entry: Hashable, Codable, Sendable {
    var addresses: AddressSpans
    /// Those that its configuration has in another group.
    var leaving: AddressSpans
    var isMaster: Bool
    /// When it was last reported.
    var reportedAt: Instant
  }

  private(set) var entries: [WireID: Entry] = [:]

  /// The most groups that are remembered: more than any configuration has.
  private static let most = 8192

  /// What a node has that reads the same configuration.
  init(_ file: Settings, isMaster: (WireID) -> Bool, at now: Instant) {
    for group in file.groups {
      let id = WireID(name: group.name)
      entries[id] = Entry(
        addresses: AddressSpans(of: group.virtualAddresses.map(\.address)),
        leaving: AddressSpans(),
        isMaster: isMaster(id),
        reportedAt: now
      )
    }
  }

  init() {}

  /// Takes a report on a group; whether it says anything new of addresses.
  ///
  /// - Parameter isSame: Whether the node reads the same configuration as this one. Then it says nothing of addresses once
  ///   they are where that has them.
  mutating func take(_ record: GroupRecord, isSame: Bool, at now: Instant) -> Bool {
    // A mere voter names addresses to say what it votes on, and has no say in where they are.
    guard !record.addresses.isEmpty, record.priority > 0 else {
      // A node that has not heard of the difference yet says nothing of addresses either.
      let isOver = isSame || record.priority == 0
      return isOver && entries.removeValue(forKey: record.id) != nil
    }
    let entry = Entry(
      addresses: record.addresses,
      leaving: record.leaving,
      // What is on its way to a successor is not free.
      isMaster: record.state == .master || record.handover == .release,
      reportedAt: now
    )
    guard var former = entries[record.id] else {
      guard entries.count < Self.most else { return false }
      entries[record.id] = entry
      return true
    }
    entries[record.id] = entry
    former.reportedAt = now
    return former != entry
  }

  /// Forgets groups that the node has no more. Whether there were any.
  mutating func forget(where isGone: (WireID, Entry) -> Bool) -> Bool {
    guard entries.contains(where: isGone) else { return false }
    entries = entries.filter { !isGone($0, $1) }
    return true
  }
}

/// Finds the group that an address is in.
struct AddressIndex {
  private struct Place {
    let span: ClosedRange<IPAddress>
    let group: WireID
    /// The greatest address of this and all places before.
    let reach: IPAddress
  }

  private var places: [Place] = []

  init(_ entries: [WireID: PeerAssignment.Entry]) {
    let spans = entries.flatMap { id, entry in entry.addresses.spans.map { (span: $0, group: id) } }
    for (span, group) in spans.sorted(by: { ($0.span.lowerBound, $0.group) < ($1.span.lowerBound, $1.group) }) {
      let reach = max(places.last?.reach ?? span.upperBound, span.upperBound)
      places.append(Place(span: span, group: group, reach: reach))
    }
  }

  /// The group that has an address; of several whose spans have it, the one whose span begins last.
  func group(of address: IPAddress) -> WireID? {
    var (low, high) = (0, places.count)
    while low < high {
      let middle = (low + high) / 2
      if places[middle].span.lowerBound <= address { low = middle + 1 } else { high = middle }
    }
    while low > 0, places[low - 1].reach >= address {
      if places[low - 1].span.upperBound >= address { return places[low - 1].group }
      low -= 1
    }
    return nil
  }
}
