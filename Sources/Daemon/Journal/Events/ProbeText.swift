// The wording and the fields of the events about probes.

import Base
import Election
import Health

extension Event {
  /// Nil for an event that is not about a probe.
  var probeText: (sentence: String, fields: [String: String])? {
    switch self {
    case .probeChanged(_, let probe, let node, let isPassing, let detail):
      var fields: [String: String] = ["probe": probe, "verdict": isPassing ? "passing" : "failing", "outcome": detail]
      fields["of"] = node
      let place: String = node.map { " of \($0), run from this node," } ?? ""
      return ("probe \(probe)\(place) \(isPassing ? "passes" : "fails: \(detail)")", fields)
    case .probeSeen(_, let probe, let node, let verdict):
      let isPassing: Bool = verdict == .passed
      return (
        "probe \(probe) of this node, run from \(node), \(isPassing ? "passes" : "fails: \(verdict)")",
        ["probe": probe, "by": node, "verdict": isPassing ? "passing" : "failing", "outcome": "\(verdict)"]
      )
    case .probeWeighs(_, let probe, let weight):
      let points: String = weight == 0 ? "nothing" : "\(weight)"
      return ("probe \(probe) adds \(points) to the priority", ["probe": probe, "weight": "\(weight)"])
    case .serviceFull(_, let probe, let isFull):
      let sentence: String =
        isFull
        ? "the service is full: it turns probe \(probe) and new clients away"
        : "probe \(probe) no longer finds the service full"
      return (sentence, ["probe": probe, "full": "\(isFull)"])
    case .failureFollows(_, let probe, let masters, let wait):
      return (
        "probe \(probe) has failed on \(masters) masters in a row, so the next move waits \(wait.readable)",
        ["probe": probe, "masters": "\(masters)", "waitMilliseconds": "\(wait.nanoseconds / 1_000_000)"]
      )
    default: return nil
    }
  }
}
