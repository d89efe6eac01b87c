// The reports that the page was last rendered from. They also serve while the agent is silent.

import Control

struct PageData: Sendable {
  /// The most groups whose availability is shown. Thousands of them would say nothing, and weigh much.
  private static let availabilityLimit: Int = 50
  /// The period of the availability, and how often it is computed again while nothing happens.
  private static let availabilitySpan: Duration = .seconds(30 * 86_400)
  private static let availabilityPace: Duration = .seconds(60)

  private(set) var status: StatusReport?
  private(set) var services: ServicesReport?
  private(set) var availability: [AvailabilityReport] = []
  private(set) var changes: [MasterChange] = []
  private(set) var fetched: ContinuousClock.Instant = .now
  /// Rises with each update.
  private(set) var revision: Int = 0
  /// The fingerprint of a configuration that has no virtual services.
  private var withoutServices: String?
  private var reviewed: (last: EventRecord, count: Int, time: ContinuousClock.Instant)?

  /// Takes a new status, and brings the rest up to date. It blocks.
  mutating func update(_ status: StatusReport, from watch: AgentWatch) {
    self.status = status
    fetched = .now
    revision += 1
    if status.configuration != withoutServices {
      services = try? watch.client.services()
      withoutServices = services?.groups.allSatisfy(\.services.isEmpty) == true ? status.configuration : nil
    }
    reviewAvailability(status, watch.serviceRecords)
  }

  /// Adds up for how much of the time groups were answered for, and finds the last failover.
  private mutating func reviewAvailability(_ status: StatusReport, _ records: [EventRecord]) {
    guard let last: EventRecord = records.last else { return }
    // In a journal of minutes, one more shows.
    let pace: Duration = records.count < AgentWatch.historyLimit ? .seconds(5) : Self.availabilityPace
    if let reviewed, reviewed.last == last, reviewed.count == records.count, .now - reviewed.time < pace { return }
    let from: Timestamp = status.time + (.zero - Self.availabilitySpan)
    // The headline needs the outages, however many groups there are.
    let isFew: Bool = status.groups.count <= Self.availabilityLimit
    let groups = Array(status.groups.filter { isFew || $0.mayBeDown }.prefix(Self.availabilityLimit))
    // The status may be older than the last record, and then the next one needs a review too.
    let until: Timestamp = max(status.time, last.time + .milliseconds(1))
    availability = AvailabilityReport.all(groups, [records], from: from, until: until)
    changes = MasterChange.latest(in: records, of: status, availability)
    reviewed = status.time > last.time ? (last, records.count, .now) : nil
  }
}
