// Summaries of the connections of a `Load`.

import Base
import Control
import Testbed

/// The result of the pattern `mixed`.
package struct LoadOutcome: Sendable {
  let ends: [Load.End]
  /// How many connections had to repeat their SYN.
  let lostSYNs: Int
  let slowestHandshake: Duration

  var finished: Int { ends.finished }
  /// How many connections had no answer until their client gave up.
  var hung: Int { ends.count { $0.failure == "hung" } }
  /// How many connections were reset, refused or closed early.
  var broken: Int { ends.count - finished - hung }

  /// The first few failures, each with its kind of connection and its time as the daemons' logs show it.
  package var failures: [String] {
    ends.filter { $0.failure != nil }.prefix(10).map { end in
      "failed at \(Timestamp.now + (end.time - MonotonicClock.now)): \(end.kind.rawValue): \(end.failure ?? "")"
    }
  }

  /// Whether no client noticed anything.
  package var isFlawless: Bool { finished > 0 && broken + hung + lostSYNs == 0 }

  package var summary: String {
    "\(finished) finished, \(broken) broken, \(hung) hung; \(lostSYNs) lost a SYN, slowest new \(slowestHandshake.readable)"
  }
}

extension [Load.End] {
  /// How many clients got all their bytes.
  package var finished: Int { count { $0.failure == nil } }

  /// Says how many connections finished, broke and hung.
  package func summary(of opened: Int) -> String {
    let broken: [String] = Load.Kind.allCases.compactMap { kind in
      let failures: [String] = filter { $0.kind == kind }.compactMap(\.failure)
      return failures.first.map { "\(failures.count) \(kind.rawValue): \($0)" }
    }
    let rest: [String] = broken + (count < opened ? ["\(opened - count) hung"] : [])
    return "\(finished) of \(opened) finished" + (rest.isEmpty ? "" : " (\(rest.joined(separator: ", ")))")
  }
}
