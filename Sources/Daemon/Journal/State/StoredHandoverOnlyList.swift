import Base
import Heartbeats

/// A group's `handover-only` lists in the state file. Nodes are wire identities: the local file may not name them all.
struct StoredHandoverOnlyList: Codable, Equatable {
  private let term: UInt64
  private let revision: UInt32
  private let nodes: [UInt32]
  private let file: [UInt32]

  init(_ record: HandoverOnlyRecord) {
    (term, revision) = (record.list.term, record.list.revision)
    (nodes, file) = (record.list.nodes.map(\.rawValue), record.file.map(\.rawValue))
  }

  /// Nil for a list so long that peers would refuse the heartbeat.
  var record: HandoverOnlyRecord? {
    guard nodes.count <= HandoverOnlyRecord.mostNodes else { return nil }
    let list = HandoverOnlyList(term: term, revision: revision, nodes: nodes.map(WireID.init(rawValue:)))
    return HandoverOnlyRecord(list: list, file: file.map(WireID.init(rawValue:)))
  }
}
