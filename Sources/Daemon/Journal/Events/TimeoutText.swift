// The timeout in force in words.

import Base
import Election

extension TimeoutStatus {
  var sentence: String {
    guard let cause else { return "the timeout is \(length.readable)" }
    return "the timeout is \(length.readable) instead of \(shortest.readable), because \(cause.sentence)"
  }

  /// The facts, for scripts.
  var fields: [String: String] {
    var fields: [String: String] = ["timeoutMilliseconds": "\(length.nanoseconds / 1_000_000)"]
    guard let cause else { return fields }
    (fields["cause"], fields["stallMilliseconds"]) = (cause.word, "\(cause.length.nanoseconds / 1_000_000)")
    if case .silence(let node) = cause.kind { fields["node"] = node }
    return fields
  }
}

extension Stall {
  package var sentence: String {
    switch kind {
    case .lateness: "the agent woke up \(length.readable) late"
    case .pause: "this host was paused for \(length.readable)"
    case .silence(let node): "heartbeats to or from \(node) were missing or late for \(length.readable)"
    }
  }

  /// Its kind, for scripts.
  package var word: String {
    switch kind {
    case .lateness: "late"
    case .pause: "paused"
    case .silence: "silence"
    }
  }
}
