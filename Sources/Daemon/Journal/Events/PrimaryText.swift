// The events of a group's databases, in words and as fields.

import Control
import Election

extension PrimaryNews {
  var level: EventRecord.Level {
    switch self {
    case .conflict: .error
    case .superseded, .forced: .warning
    case .promoted, .reinstated, .conflictEnded: .notice
    }
  }

  func sentence(in group: String) -> String {
    switch self {
    case .promoted: "the database on this node was promoted"
    case .forced: "the operator has declared the database on this node the true primary"
    case .superseded(let node): "the database on this node is superseded by the primary on \(node)"
    case .reinstated: "the database on this node is no longer superseded"
    case .conflict(let nodes): "\(GroupReport.conflictNote(nodes)); `baton status \(group)` names the ways out"
    case .conflictEnded: "there are no longer two primaries"
    }
  }

  var fields: [String: String] {
    switch self {
    case .promoted: ["step": "promoted"]
    case .forced: ["step": "forced"]
    case .superseded(let node): ["step": "superseded", "node": node]
    case .reinstated: ["step": "reinstated"]
    case .conflict(let nodes): ["step": "conflict", "nodes": nodes.joined(separator: ",")]
    case .conflictEnded: ["step": "resolved"]
    }
  }
}
