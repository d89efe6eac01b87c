// Which addresses another node has in which groups. Nodes tell each other only while their configurations differ: a
// group may have another name there, or an address may be in another group.
// Docs/Design/Election.md#configuration-mismatch says what follows.

import Base
import Heartbeats
import Settings

/// The groups of one other node, as it reports them.
struct PeerAssignment: Hashable, Codable, Sendable {
  /// One of its groups.
  struct Entry: Hashable, Codable, Sendable {
    var addresses: AddressSpans
    /// The addresses that the peer's configuration has in another group.
    var leaving: AddressSpans
    var isMaster: Bool
    var reportedAt: Instant
  }

  private(set) var entries: [WireID: Entry] = [:]
  /// How many groups have these addresses, and a time that no report is older than. So a datagram about a few groups
  /// need not look at thousands.
  private var uses: [AddressSpans: Int] = [:]
  private var oldestReport: Instant?

  /// The most groups that are remembered: more than any configuration has.
  private static let most = 8192

  /// The assignment of a node with the same configuration.
  init(_ file: ClusterSettings, isMaster: (WireID) -> Bool, at now: Instant) {
    entries.reserveCapacity(file.groups.count)
    uses.reserveCapacity(file.groups.count)
    for index in file.groups.indices {
      let id = WireID(name: file.groups[index].name)
      let addresses = AddressSpans(identifying: file.groups[index])
      set(id, to: Entry(addresses: addresses, leaving: AddressSpans(), isMaster: isMaster(id), reportedAt: now))
    }
  }

  init() {}

  /// The same with some of the groups.
  func only(_ isKept: (WireID) -> Bool) -> PeerAssignment {
    var part = PeerAssignment()
    for (id, entry) in entries where isKept(id) { part.set(id, to: entry) }
    return part
  }

  /// How many groups have just these addresses.
  func groups(with addresses: AddressSpans) -> Int { uses[addresses] ?? 0 }

  /// Puts an entry in the place of a former one, which is returned.
  @discardableResult
  private mutating func set(_ id: WireID, to entry: Entry?) -> Entry? {
    let former = exchange(&entries[id], with: entry)
    oldestReport = oldestReport ?? entry?.reportedAt
    guard former?.addresses != entry?.addresses else { return former }
    if let former { uses[former.addresses] = uses[former.addresses].flatMap { $0 > 1 ? $0 - 1 : nil } }
    if let entry { uses[entry.addresses, default: 0] += 1 }
    return former
  }

  /// Takes a report on a group; whether it says anything new of addresses.
  ///
  /// - Parameter isSame: Whether the node reads the same configuration as this one. Then it says nothing of addresses
  ///   once they are where that has them.
  mutating func take(_ record: GroupRecord, isSame: Bool, at now: Instant) -> Bool {
    // A mere voter names addresses to say what it votes on, and has no say in where they are.
    guard !record.addresses.isEmpty, record.priority > 0 else {
      // A node that has not heard of the difference yet says nothing of addresses either.
      let isOver = isSame || record.priority == 0
      return isOver && set(record.id, to: nil) != nil
    }
    let entry = Entry(
      addresses: record.addresses,
      leaving: record.leaving,
      // Addresses in mid-handover are not free.
      isMaster: record.state == .master || record.handover == .release,
      reportedAt: now
    )
    guard entries.count < Self.most || entries[record.id] != nil else { return false }
    guard var former = set(record.id, to: entry) else { return true }
    former.reportedAt = now
    return former != entry
  }

  /// Forgets the groups that have not been reported since then. Whether there were any.
  mutating func forget(olderThan time: Instant) -> Bool {
    guard let oldestReport, oldestReport < time else { return false }
    defer { self.oldestReport = entries.values.lazy.map { $0.reportedAt }.min() }
    return forget(entries.compactMap { $0.value.reportedAt < time ? $0.key : nil })
  }

  /// Forgets the groups whose addresses were just reported under other names. Whether there were any.
  mutating func forget(renamedTo records: [GroupRecord], at now: Instant) -> Bool {
    let shared = records.filter { groups(with: $0.addresses) > (entries[$0.id]?.addresses == $0.addresses ? 1 : 0) }
    guard !shared.isEmpty else { return false }
    let names = Dictionary(shared.map { ($0.addresses, $0.id) }, uniquingKeysWith: min)
    return forget(
      entries.compactMap { id, entry in entry.reportedAt < now && names[entry.addresses] ?? id != id ? id : nil }
    )
  }

  /// Forgets all groups but these. Whether there were others.
  mutating func forget(allBut known: [WireID: Int]) -> Bool { forget(entries.keys.filter { known[$0] == nil }) }

  private mutating func forget(_ groups: [WireID]) -> Bool {
    for id in groups { set(id, to: nil) }
    return !groups.isEmpty
  }
}

/// Finds the group that an address is in.
struct AddressIndex {
  private struct Entry {
    let span: ClosedRange<IPAddress>
    let group: WireID
    /// The greatest address of this and all entries before.
    let reach: IPAddress
  }

  private var sorted: [Entry] = []

  init(_ entries: [WireID: PeerAssignment.Entry]) {
    let spans = entries.flatMap { id, entry in entry.addresses.spans.map { (span: $0, group: id) } }
    for (span, group) in spans.sorted(by: { ($0.span.lowerBound, $0.group) < ($1.span.lowerBound, $1.group) }) {
      let reach = max(sorted.last?.reach ?? span.upperBound, span.upperBound)
      sorted.append(Entry(span: span, group: group, reach: reach))
    }
  }

  /// The group that has an address; of several whose spans have it, the one whose span begins last.
  func group(of address: IPAddress) -> WireID? { group(ofAny: address...address) }

  /// The same for any address of a span.
  func group(ofAny span: ClosedRange<IPAddress>) -> WireID? {
    var (low, high) = (0, sorted.count)
    while low < high {
      let middle = (low + high) / 2
      if sorted[middle].span.lowerBound <= span.upperBound { low = middle + 1 } else { high = middle }
    }
    while low > 0, sorted[low - 1].reach >= span.lowerBound {
      if sorted[low - 1].span.upperBound >= span.lowerBound { return sorted[low - 1].group }
      low -= 1
    }
    return nil
  }
}

extension AddressSpans {
  init(identifying group: GroupSettings) {
    let addresses: [VirtualAddress] = group.virtualAddresses
    if addresses.count == 1 {
      self.init(spans: [addresses[0].address...addresses[0].address])
    } else {
      self.init(of: group.identifyingAddresses)
    }
  }
}
