// What the journal says of a group's provider.

import Base
import Cloud
import Control
import Settings

extension ProviderEvent {
  var level: EventRecord.Level {
    switch self {
    case .moved, .recovered: .info
    case .misplaced, .failed: .warning
    }
  }

  var message: String {
    switch self {
    case .moved(false, let span): "the cloud points at this node, after \(span.readable)"
    case .moved(true, let span): "the cloud points at this node again, after \(span.readable)"
    case .misplaced(.nowhere): "the cloud points at no host; repairing"
    case .misplaced(let view): "the cloud points at \(view.holder ?? "another host"); repairing"
    case .failed(let failure):
      "provider \(failure.action.rawValue) \(failure.kind == .throttled ? "is throttled" : "failed"): "
        + "\(failure.cause); retrying"
    case .recovered(let action): "provider \(action.rawValue) works again"
    }
  }

  var fields: [String: String] {
    switch self {
    case .moved(let isRepair, let span):
      ["became": isRepair ? "repaired" : "moved", "tookMilliseconds": "\(span.nanoseconds / 1_000_000)"]
    case .misplaced(let view): ["became": "misplaced", "holder": view.holder ?? ""]
    case .failed(let failure):
      ["became": "failed", "action": failure.action.rawValue, "error": failure.kind.rawValue, "cause": failure.cause]
    case .recovered(let action): ["became": "recovered", "action": action.rawValue]
    }
  }
}
