// The events of a drain in words.

import Base
import Election
import Settings

extension GroupEvent {
  /// What it says of its group, for people and for scripts; nil unless it is about a drain.
  var drainText: (sentence: String, fields: [String: String])? {
    switch self {
    case .drainBegan(let to, let limit, let isDefault):
      (
        "draining: open connections\(isDefault ? " to \(DefaultDrain.portsText)" : "") may finish here for "
          + "\(limit.readable), \(isDefault ? "others are reset, " : "")new ones go to \(to)",
        ["phase": "began", "to": to, "limitMilliseconds": "\(limit.nanoseconds / 1_000_000)"]
      )
    case .drainEnded(let end, let finished, let left, let span, _):
      (
        end.sentence(finished: finished, left: left, after: span),
        [
          "phase": "ended", "end": end.word, "cause": "\(end)", "finished": "\(finished)", "left": "\(left)",
          "tookMilliseconds": "\(span.nanoseconds / 1_000_000)",
        ]
      )
    case .drainSkipped(let cause, _):
      ("cannot drain, so open connections are reset: \(cause)", ["phase": "skipped", "cause": cause])
    case .forwardingFailed(let cause, _):
      ("cannot pass connections on to the old master: \(cause)", ["phase": "failed", "cause": cause])
    default: nil
    }
  }
}

extension DrainEnd {
  /// `drain ended after 30 s: the drain time is over; 11 connections finished, resetting 1`
  fileprivate func sentence(finished: Int, left: Int, after span: Duration) -> String {
    let rest: String = left == 0 ? "" : self == .takenBack ? ", keeping \(left)" : ", resetting \(left)"
    return "drain ended after \(span.readable): \(self); \(counted(finished, "connection")) finished\(rest)"
  }

  /// For scripts.
  fileprivate var word: String {
    switch self {
    case .finished: "finished"
    case .deadline: "deadline"
    case .takenBack: "taken-back"
    case .aborted: "aborted"
    }
  }

  /// Whether something went wrong. Idle connections often last until the deadline, and the transition says why a group
  /// came back.
  var isFailure: Bool { if case .aborted = self { true } else { false } }
}
