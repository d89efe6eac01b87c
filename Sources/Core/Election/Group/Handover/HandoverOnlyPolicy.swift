// Decides which `handover-only` list is in force while the nodes' files differ. Every node passes the latest master's
// list on and stores it. A vote or an offer arrives in the same record as the list, so a node with an outdated file is
// ineligible before it can use either. Docs/Design/Election.md#manual-moves

import Base
import Heartbeats
import Settings

struct HandoverOnlyPolicy: Hashable, Codable, Sendable {
  /// The list in force, with this node's file as it was when that list was last confirmed. Nil in a group without lists.
  private var memory: HandoverOnlyRecord?
  /// The group under whose name the state file has the memory.
  private var keptFor: WireID?

  var isActive: Bool { memory != nil }
  /// The term of the latest master that any node has told of.
  var term: UInt64 { memory?.list.term ?? 0 }

  /// A list from beyond the stored term is damaged, and no master could replace it.
  mutating func remember(_ former: HandoverOnlyRecord, _ terms: Terms) {
    if former.list.term <= terms.current { memory = former }
  }

  /// Whether a node gets the group only by a manual handover.
  func lists(_ node: Int, _ settings: GroupSettings, _ context: Context) -> Bool {
    let isInFile: Bool = settings.handoverOnly.contains(context.names[node])
    guard let memory, memory.list.isKnown else { return isInFile }
    // A file that has listed this node since it last heard a master may tell of a move that it has missed.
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
      differing: differing.map { context.names[$0] },
      unaware: listed.filter { Self.isUnaware(peers[$0]) }.map { context.names[$0] }
    )
  }

  private static func file(_ settings: GroupSettings) -> [WireID] {
    settings.handoverOnly.map { WireID(name: $0) }.sorted()
  }

  // MARK: The list in force

  /// This node's part in the group, which decides whose list counts.
  enum Standing {
    case master(term: UInt64)
    /// It is not master. Its own edit can count only if it has finished listening and nothing suggests a master.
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
      // A master that its own file would have kept out has missed the move, and must not reopen the old site.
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
    // Without a master, agreement among the live nodes counts only after an edit: the old site agrees with itself too.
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

  /// A list's term is trusted only as far as the report's, which has been checked.
  private static func list(in report: GroupRecord) -> HandoverOnlyList? {
    report.handoverOnly.flatMap { $0.list.term <= report.term ? $0.list : nil }
  }

  // MARK: Earlier releases

  /// Whether a peer considers itself eligible because its release follows only its own file.
  static func isUnaware(_ peer: PeerRecord) -> Bool {
    guard let record = peer.record, record.handoverOnly == nil, record.state != .master else { return false }
    return record.isEligible || peer.isOverruled
  }

}

/// The `handover-only` list in force, and the live nodes that disagree with it.
package struct HandoverOnlyStatus: Hashable, Sendable {
  package let nodes: [String]
  /// The nodes that follow the list although their files have another.
  package let differing: [String]
  /// The listed nodes of an earlier release that consider themselves eligible.
  package let unaware: [String]
}
