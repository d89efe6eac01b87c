// A headline needs more than the status. These requests are optional, so that a slow disk cannot hold up `baton status`.

import Control

extension ControlClient {
  /// The journal's last records suffice to find the start of an outage that still lasts.
  private static let outageRecords: Int = 1_000

  private var impatient: ControlClient {
    var client: ControlClient = self
    client.patience = .seconds(1)
    return client
  }

  func headline(of status: StatusReport) -> Headline {
    Headline(
      status,
      availability: availability(of: status.groups, at: status.time),
      services: try? impatient.services()
    )
  }

  func outage(of groups: [GroupReport], at time: Timestamp) -> OutageHeadline? {
    OutageHeadline(groups, at: time, availability(of: groups, at: time))
  }

  /// The reports on those groups that may be down.
  private func availability(of groups: [GroupReport], at time: Timestamp) -> [AvailabilityReport] {
    let suspects: [GroupReport] = groups.filter(\.mayBeDown)
    guard !suspects.isEmpty, let records = try? impatient.journal(matching: .ofService, limit: Self.outageRecords),
      let last = records.last
    else { return [] }
    // The status may be older than the last record.
    let until: Timestamp = max(time, last.time + .milliseconds(1))
    return AvailabilityReport.all(suspects, [records], from: time + .seconds(-30 * 86_400), until: until)
  }
}
