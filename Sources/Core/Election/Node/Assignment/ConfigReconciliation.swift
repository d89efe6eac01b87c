// Tracks how the peers' configuration files assign addresses to groups, and where they differ from this node's file.

import Base
import Heartbeats
import Settings

package struct ConfigReconciliation: Hashable, Codable, Sendable {
  /// The settings in this node's configuration file, which may differ from the settings in effect.
  var file: ClusterSettings
  /// The peers' reported assignments; none for peers with the same configuration.
  var peers: [WireID: PeerAssignment] = [:]
  /// When to recompute the assignment of addresses to groups after a change; nil if nothing has changed.
  var reviewAt: Instant?
  /// The address lists that this node reports to its peers for each group. Empty while all configurations agree.
  private(set) var reports: [WireID: Report] = [:]
  /// The groups by their addresses.
  private var owners: [AddressSpans: WireID] = [:]
  /// Whether some address still waits to move to the group that the configuration file puts it in.
  private(set) var isDeferred = false
  package internal(set) var disagreements: [Disagreement] = []

  /// The addresses that this node reports for a group, and those of them that its file puts in another group.
  struct Report: Hashable, Codable, Sendable {
    let addresses: AddressSpans
    let leaving: AddressSpans
    let digest: UInt64?
  }

  init(file: ClusterSettings) { self.file = file }

  /// Replaces the reports. Returns whether they changed.
  mutating func replaceReports(_ new: [WireID: Report]) -> Bool {
    guard new != reports else { return false }
    reports = new
    owners = Dictionary(zip(new.values.map(\.addresses), new.keys), uniquingKeysWith: min)
    isDeferred = new.contains { !$0.value.leaving.isEmpty }
    return true
  }

  /// Whether no difference between the nodes' configurations is being tracked.
  var isComplete: Bool { peers.isEmpty && reports.isEmpty }

  /// Whether an address is waiting to change groups, or a peer assigns one differently. Then even a peer's report that
  /// matches the local group can change the assignment.
  var hasDisagreement: Bool { isDeferred || !disagreements.isEmpty }

  /// Whether a record names the same addresses as this node does.
  func hasOwnAddresses(_ record: GroupRecord) -> Bool {
    record.addresses.isEmpty || record.leaving.isEmpty && reports[record.id]?.addresses == record.addresses
  }

  /// Returns the index of the local group that a peer's record describes, matched by name or else by its addresses.
  func index(of record: GroupRecord, from peer: WireID, in groups: [WireID: Int]) -> Int? {
    if let index = groups[record.id] { return isFormerName(record, of: peer) ? nil : index }
    guard !record.addresses.isEmpty, let id = owners[record.addresses], peers[peer]?.entries[id] == nil else {
      return nil
    }
    return groups[id]
  }

  /// Returns the local group that has the addresses of a peer's group.
  func group(knownAs id: WireID, on peer: WireID) -> WireID? {
    peers[peer]?.entries[id].flatMap { owners[$0.addresses] }
  }

  /// Whether the record only says that the peer has dropped a group name, while the peer has the group's addresses
  /// under another name.
  private func isFormerName(_ record: GroupRecord, of peer: WireID) -> Bool {
    guard record.priority == 0, record.addresses.isEmpty, let report = reports[record.id] else { return false }
    return !report.addresses.isEmpty && peers[peer]?.groups(with: report.addresses) ?? 0 > 0
  }

  /// How long changes are batched before the assignment is recomputed.
  static let delay: Duration = .milliseconds(2)
  /// How long a peer's group is remembered after its last report. A group that still exists is certain to be reported
  /// again within this time.
  static func memory(_ timing: Timing) -> Duration { max(timing.interval * 20, .seconds(2)) }

  mutating func reviewSoon(at now: Instant) { reviewAt = min(reviewAt ?? now + Self.delay, now + Self.delay) }
}
