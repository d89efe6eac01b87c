import Base
import Heartbeats

/// A group's `handover-only` lists in the state file. Nodes are wire identities: the local file may not name them all.
struct StoredManualList: Codable, Equatable {
  private let term: UInt64
  private let revision: UInt32
  private let nodes: [UInt32]
  private let file: [UInt32]

  init(_ record: ManualRecord) {
    (term, revision) = (record.list.term, record.list.revision)
    (nodes, file) = (record.list.nodes.map(\.rawValue), record.file.map(\.rawValue))
  }

  /// Nil for a list so long that peers would refuse the heartbeat.
  var record: ManualRecord? {
    guard nodes.count <= ManualRecord.mostNodes else { return nil }
    let list = ManualList(term: term, revision: revision, nodes: nodes.map(WireID.init(rawValue:)))
    return ManualRecord(list: list, file: file.map(WireID.init(rawValue:)))
  }
}
