// Records which addresses a peer has in which groups. Nodes exchange this only while their configurations differ,
// because a group may then have another name on the peer, or an address may be in another group. See
// Docs/Design/Election.md#configuration-mismatch for the rules.

import Base
import Heartbeats
import Settings

/// The groups of one other node, as it reports them.
struct PeerAssignment: Hashable, Codable, Sendable {
  /// The peer's latest report on one group.
  struct Entry: Hashable, Codable, Sendable {
    var addresses: AddressSpans
    /// The addresses that the peer's configuration has in another group.
    var leaving: AddressSpans
    var isMaster: Bool
    var reportedAt: Instant
  }

  private(set) var entries: [WireID: Entry] = [:]
  /// The number of groups with each set of addresses, and a lower bound on the times of all reports. Both are cached so
  /// that a datagram about a few groups needs no scan of thousands.
  private var uses: [AddressSpans: Int] = [:]
  private var oldestReport: Instant?

  /// The maximum number of groups remembered per peer, which is more than any configuration has.
  private static let most = 8192

  /// Creates the assignment of a peer that is assumed to run the configuration `file`.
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

  /// Returns a copy with only the groups for which `isKept` is true.
  func only(_ isKept: (WireID) -> Bool) -> PeerAssignment {
    var part = PeerAssignment()
    for (id, entry) in entries where isKept(id) { part.set(id, to: entry) }
    return part
  }

  /// Returns the number of groups that have exactly these addresses.
  func groups(with addresses: AddressSpans) -> Int { uses[addresses] ?? 0 }

  /// Replaces or removes a group's entry, and returns the previous entry.
  @discardableResult
  private mutating func set(_ id: WireID, to entry: Entry?) -> Entry? {
    let former = exchange(&entries[id], with: entry)
    oldestReport = oldestReport ?? entry?.reportedAt
    guard former?.addresses != entry?.addresses else { return former }
    if let former { uses[former.addresses] = uses[former.addresses].flatMap { $0 > 1 ? $0 - 1 : nil } }
    if let entry { uses[entry.addresses, default: 0] += 1 }
    return former
  }

  /// Stores the peer's record of a group. Returns whether the assignment changed.
  ///
  /// - Parameter isSame: Whether the peer has the same configuration as this node. Such a peer stops reporting
  ///   addresses once they are in their configured groups.
  mutating func take(_ record: GroupRecord, isSame: Bool, at now: Instant) -> Bool {
    // A node that only votes (priority 0) lists addresses to identify the group, and does not influence their
    // assignment.
    guard !record.addresses.isEmpty, record.priority > 0 else {
      // A peer that has not noticed the mismatch yet also omits addresses, so an empty list alone proves nothing.
      let isOver = isSame || record.priority == 0
      return isOver && set(record.id, to: nil) != nil
    }
    let entry = Entry(
      addresses: record.addresses,
      leaving: record.leaving,
      // Addresses that are being handed over still count as served.
      isMaster: record.state == .master || record.handover == .release,
      reportedAt: now
    )
    guard entries.count < Self.most || entries[record.id] != nil else { return false }
    guard var former = set(record.id, to: entry) else { return true }
    former.reportedAt = now
    return former != entry
  }

  /// Forgets the groups that have not been reported since `time`. Returns whether any were forgotten.
  mutating func forget(olderThan time: Instant) -> Bool {
    guard let oldestReport, oldestReport < time else { return false }
    defer { self.oldestReport = entries.values.lazy.map { $0.reportedAt }.min() }
    return forget(entries.compactMap { $0.value.reportedAt < time ? $0.key : nil })
  }

  /// Forgets the groups whose addresses were just reported under other names. Returns whether any were forgotten.
  mutating func forget(renamedTo records: [GroupRecord], at now: Instant) -> Bool {
    let shared = records.filter { groups(with: $0.addresses) > (entries[$0.id]?.addresses == $0.addresses ? 1 : 0) }
    guard !shared.isEmpty else { return false }
    let names = Dictionary(shared.map { ($0.addresses, $0.id) }, uniquingKeysWith: min)
    return forget(
      entries.compactMap { id, entry in entry.reportedAt < now && names[entry.addresses] ?? id != id ? id : nil }
    )
  }

  /// Forgets all groups that are not in `known`. Returns whether any were forgotten.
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
    /// The highest address in the range of this entry or of any earlier entry, which ends a backward search.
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

  /// Returns the group that contains the address. If ranges of several groups do, the range that begins last wins.
  func group(of address: IPAddress) -> WireID? { group(ofAny: address...address) }

  /// Returns a group that contains any address of the range, or nil if no group does.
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
