// The events of a ride-through in words.

import Base
import Control
import Election

extension RideThroughStep {
  /// - Parameter node: The old master.
  func sentence(about node: String) -> String {
    switch self {
    case .began(let time):
      "the takeover is provisional for \(time.readable): connections to \(node) are held in case it returns"
    case .returned(let time):
      "hiccup ridden through: \(node) has the group back\(time.map { " after \($0.readable)" } ?? "")"
    case .cutOff(let time):
      "this node was cut off, and stood in for \(time.readable) where no client could reach it; \(node) has served all along"
    case .final(let cause): "the failover is final: \(cause.sentence(about: node))"
    }
  }

  func payload(about node: String) -> RideThroughPayload {
    switch self {
    case .began(let time): RideThroughPayload(node: node, phase: .began, limit: time)
    case .returned(let time): RideThroughPayload(node: node, phase: .returned, took: time)
    case .cutOff(let time): RideThroughPayload(node: node, phase: .cutOff, took: time)
    case .final(let cause): RideThroughPayload(node: node, phase: .final, cause: cause.word)
    }
  }
}

extension RideThroughStep.Cause {
  fileprivate func sentence(about node: String) -> String {
    switch self {
    case .timeout: "\(node) was not back and healthy in time"
    case .declined(.stopping): "\(node) is stopping"
    case .declined(.restarted): "\(node) has restarted, and has kept no connections"
    case .declined(.ineligible(let code)):
      "\(node) is back, but not eligible (\(Reason.text(code: code) ?? "unknown cause"))"
    case .declined(.gaveUp): "\(node) is back, but has given up the group and its connections"
    case .moved: "this node is giving up the group"
    case .reloaded: "a reload has changed the group"
    case .barred:
      "the agent on \(node) has died \(CrashLimit.deaths) times within \(CrashLimit.window.readable), "
        + "and does not preempt until it has run for that long"
    }
  }
}
