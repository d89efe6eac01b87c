// The wording and the fields of the events about probes.

import Base
import Control
import Election
import Health

extension GroupEvent {
  /// Nil for an event that is not about a probe.
  var probeText: (sentence: String, fields: [String: String])? {
    switch self {
    case .probeChanged(let probe, let node, let isPassing, let detail):
      let payload = ProbePayload(name: probe, of: node, isPassing: isPassing, outcome: detail)
      let place: String = node.map { " of \($0), run from this node," } ?? ""
      return ("probe \(probe)\(place) \(isPassing ? "passes" : "fails: \(detail)")", payload.fields)
    case .probeSeen(let probe, let node, let verdict):
      let isPassing: Bool = verdict == .passed
      return (
        "probe \(probe) of this node, run from \(node), \(isPassing ? "passes" : "fails: \(verdict)")",
        ProbePayload(name: probe, by: node, isPassing: isPassing, outcome: "\(verdict)").fields
      )
    case .probeWeighs(let probe, let weight):
      let points: String = weight == 0 ? "nothing" : "\(weight)"
      return ("probe \(probe) adds \(points) to the priority", ProbePayload(name: probe, weight: weight).fields)
    case .serviceFull(let probe, let isFull):
      let sentence: String =
        isFull
        ? "the service is full: it turns probe \(probe) and new clients away"
        : "probe \(probe) no longer finds the service full"
      return (sentence, ["probe": probe, "full": "\(isFull)"])
    case .failureFollows(let probe, let masters, let wait):
      return (
        "probe \(probe) has failed on \(masters) masters in a row, so the next move waits \(wait.readable)",
        ["probe": probe, "masters": "\(masters)", "waitMilliseconds": "\(wait.nanoseconds / 1_000_000)"]
      )
    default: return nil
    }
  }
}
