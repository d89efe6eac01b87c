// What a node knows of how the other nodes' files assign addresses to groups.

import Base
import Heartbeats
import Settings

package struct ConfigReconciliation: Hashable, Codable, Sendable {
  /// What this node's configuration says.
  var file: ClusterSettings
  /// The peers' reported assignments; none for peers with the same configuration.
  var peers: [WireID: PeerAssignment] = [:]
  /// When the groups are to be looked at again, since something has changed.
  var reviewAt: Instant?
  /// What is told of each group; nothing while all agree.
  private(set) var reports: [WireID: Report] = [:]
  /// The groups by their addresses.
  private var owners: [AddressSpans: WireID] = [:]
  /// Whether the groups are not yet as the configuration has them.
  private(set) var isDeferred = false
  package internal(set) var disagreements: [Disagreement] = []

  /// What is told of a group: its addresses, and which of them the configuration has in another one.
  struct Report: Hashable, Codable, Sendable {
    let addresses: AddressSpans
    let leaving: AddressSpans
    let digest: UInt64?
  }

  init(file: ClusterSettings) { self.file = file }

  /// Replaces the reports. Returns whether they changed.
  mutating func tell(_ new: [WireID: Report]) -> Bool {
    guard new != reports else { return false }
    reports = new
    owners = Dictionary(zip(new.values.map(\.addresses), new.keys), uniquingKeysWith: min)
    isDeferred = new.contains { !$0.value.leaving.isEmpty }
    return true
  }

  /// Whether nothing is known to disagree.
  var isComplete: Bool { peers.isEmpty && reports.isEmpty }

  /// Whether the groups of others matter that are as they are here.
  var hasDisagreement: Bool { isDeferred || !disagreements.isEmpty }

  /// Whether a record names the same addresses as this node does.
  func isAsHere(_ record: GroupRecord) -> Bool {
    record.addresses.isEmpty || record.leaving.isEmpty && reports[record.id]?.addresses == record.addresses
  }

  /// The group that a peer's record is about: the one of its name, or one that has the same addresses under another
  /// name.
  func index(of record: GroupRecord, from peer: WireID, in groups: [WireID: Int]) -> Int? {
    if let index = groups[record.id] { return isFormerName(record, of: peer) ? nil : index }
    guard !record.addresses.isEmpty, let id = owners[record.addresses], peers[peer]?.entries[id] == nil else {
      return nil
    }
    return groups[id]
  }

  /// Whether a peer says that it has a group no more, whose addresses it has under another name.
  private func isFormerName(_ record: GroupRecord, of peer: WireID) -> Bool {
    guard record.priority == 0, record.addresses.isEmpty, let report = reports[record.id] else { return false }
    return !report.addresses.isEmpty && peers[peer]?.groups(with: report.addresses) ?? 0 > 0
  }

  /// How long changes are collected.
  static let delay: Duration = .milliseconds(2)
  /// How long a group counts that its node does not mention: by then it has been told for certain if it is still there.
  static func memory(_ timing: Timing) -> Duration { max(timing.interval * 20, .seconds(2)) }

  mutating func reviewSoon(at now: Instant) { reviewAt = min(reviewAt ?? now + Self.delay, now + Self.delay) }
}
