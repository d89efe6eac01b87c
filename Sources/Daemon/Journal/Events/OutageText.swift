// The journal record of an outage.

import Base
import Control
import Outages

extension MeasuredOutage {
  var level: EventRecord.Level { cause.isPlanned ? .info : .warning }

  var message: String {
    let subject: String = groups.count == 1 ? groups[0] : "\(groups.count) groups"
    if isUncertain {
      let span: String = length.map { "have been down for \($0.readable)" } ?? "be down"
      return "\(subject): may \(span): \(cause.text)"
    }
    if length == .zero, !cause.isPlanned { return "\(subject): not counted as an outage: \(cause.text)" }
    guard let length else { return "\(subject): outage began: \(cause.text)" }
    let isHandover: Bool = cause.isPlanned && length.inSeconds < AvailabilityReport.Outage.longestHandoverSeconds
    return "\(subject): \(isHandover ? "handover in" : "outage of") \(length.readable): \(cause.text)"
  }

  /// - Parameter node: The node that measured it.
  func payload(by node: String, at now: Instant) -> OutagePayload {
    OutagePayload(id: String(id, radix: 16), node: node, age: now - from, length: length, cause: cause)
  }
}
