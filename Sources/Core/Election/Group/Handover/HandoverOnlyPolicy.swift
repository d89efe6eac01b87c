// Decides which `handover-only` list is in force while the nodes' files differ. Every node passes the latest master's
// list on and stores it. A vote or an offer arrives in the same record as the list, so a node with an outdated file is
// ineligible before it can use either. Docs/Design/Election.md#manual-moves

import Base
import Heartbeats
import Settings

struct HandoverOnlyPolicy: Hashable, Codable, Sendable {
  /// The list in force, with the list that this node's configuration had when it was last confirmed. Nil in a group
  /// without `handover-only`.
  private var memory: HandoverOnlyRecord?
  /// The group ID under which `memory` was last written to the state file.
  private var keptFor: WireID?

  var isActive: Bool { memory != nil }
  /// The term of the master whose `handover-only` list is in force; 0 if there is no list.
  var term: UInt64 { memory?.list.term ?? 0 }

  /// Restores the list from the state file. A list whose term exceeds the stored term is ignored: it is damaged, and no
  /// master could replace it.
  mutating func remember(_ former: HandoverOnlyRecord, _ terms: Terms) {
    if former.list.term <= terms.current { memory = former }
  }

  /// Whether a node gets the group only by a manual handover.
  func lists(_ node: Int, _ settings: GroupSettings, _ context: Context) -> Bool {
    let isInFile: Bool = settings.handoverOnly.contains(context.names[node])
    guard let memory, memory.list.isKnown else { return isInFile }
    // If this node's own file has added it to the list since it last heard a master, it may have missed a move, so the
    // file counts.
    if node == context.here, isInFile, !memory.file.contains(context.ids[node]) { return true }
    return memory.list.nodes.contains(context.ids[node])
  }

  func record(_ settings: GroupSettings) -> HandoverOnlyRecord? {
    memory.map { HandoverOnlyRecord(list: $0.list, file: Self.file(settings)) }
  }

  func status(_ settings: GroupSettings, _ peers: PeerTable, _ context: Context) -> HandoverOnlyStatus? {
    guard let own = record(settings), own.list.isKnown else { return nil }
    let listed: [Int] = peers.indices.filter { own.list.nodes.contains(context.ids[$0]) }
    let differing: [Int] = peers.indices.filter { node in
      let record: HandoverOnlyRecord? = node == context.here ? own : peers.report(of: node, context)?.handoverOnly
      return record.map { $0.file != own.list.nodes } ?? false
    }
    if listed.isEmpty, differing.isEmpty { return nil }
    return HandoverOnlyStatus(
      nodes: listed.map { context.names[$0] },
      differing: differing.map { context.names[$0] }
    )
  }

  private static func file(_ settings: GroupSettings) -> [WireID] {
    settings.handoverOnly.map { WireID(name: $0) }.sorted()
  }

  // MARK: The list in force

  /// This node's part in the group, which decides whose list counts.
  enum Standing {
    case master(term: UInt64)
    /// This node is not master. An edit of its own list can take effect only if `isVacant`: the node has left `init`,
    /// and nothing suggests that there is a master.
    case follower(isVacant: Bool)
  }

  /// The list that is in force after the peers' latest reports.
  func next(as standing: Standing, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context)
    -> HandoverOnlyRecord
  {
    let file: [WireID] = Self.file(settings)
    let own: HandoverOnlyRecord = memory ?? HandoverOnlyRecord(list: HandoverOnlyList(term: 0), file: file)
    let reports: [GroupRecord] = peers.indices.compactMap { peers.report(of: $0, context) }
    let files: [[WireID]] = reports.compactMap { $0.handoverOnly?.file }
    let isEdited: Bool = own.file != file
    let isUnanimous: Bool = files.count { $0 == file } == peers.count - 1
    if case .master(let term) = standing {
      // A master that is listed in its own file but not in the list in force has an outdated file. It keeps the list in
      // force, or the old site could take over again.
      let here: WireID = context.ids[context.here]
      let isOutdated: Bool = file.contains(here) && !own.list.nodes.isEmpty && !own.list.nodes.contains(here)
      let nodes: [WireID] = isOutdated && !isEdited && !isUnanimous ? own.list.nodes : file
      return HandoverOnlyRecord(list: own.list.replaced(by: nodes, in: term), file: file)
    }
    let latest: HandoverOnlyList = reports.compactMap(Self.list).reduce(own.list) { max($0, $1) }
    let ofMasters: [HandoverOnlyList] = reports.filter { $0.state == .master }.map {
      Self.list(in: $0) ?? HandoverOnlyList(term: $0.term)
    }
    if let list = ofMasters.max(), list.term >= latest.term { return HandoverOnlyRecord(list: list, file: file) }
    if latest != own.list { return HandoverOnlyRecord(list: latest, file: file) }
    // Without a master, the agreement of the live nodes counts only after an edit, since the nodes of an outdated
    // site also agree with each other.
    guard latest.isKnown, isUnanimous || isEdited && files.allSatisfy({ $0 == file }),
      case .follower(isVacant: true) = standing
    else { return own }
    return HandoverOnlyRecord(list: latest.replaced(by: file, in: latest.term), file: file)
  }

  /// Puts a list in force, stores it, and tells the peers if it names other nodes.
  mutating func adopt(_ new: HandoverOnlyRecord?, in group: WireID, _ pass: inout Pass) {
    if new != memory || keptFor != group { pass.emit(.keepHandoverOnly(group: group, new)) }
    if new?.list.nodes != memory?.list.nodes { pass.tellPeers() }
    (memory, keptFor) = (new, group)
  }

  /// Puts the list from etcd in force. The next `adopt` stores it.
  mutating func adopt(fromArbiter list: HandoverOnlyList, _ settings: GroupSettings) {
    (memory, keptFor) = (HandoverOnlyRecord(list: list, file: Self.file(settings)), nil)
  }

  /// Returns the report's `handover-only` list, unless its term exceeds the report's own term, which has been
  /// validated.
  private static func list(in report: GroupRecord) -> HandoverOnlyList? {
    report.handoverOnly.flatMap { $0.list.term <= report.term ? $0.list : nil }
  }
}

/// The `handover-only` list in force, and the live nodes that disagree with it.
package struct HandoverOnlyStatus: Hashable, Sendable {
  package let nodes: [String]
  /// The nodes that follow the list in force although their own configuration has a different one.
  package let differing: [String]
}
