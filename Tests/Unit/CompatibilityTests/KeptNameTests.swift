// The names that scripts, hooks, dashboards and load balancers depend on.

import Control
import Foundation
import Testing

@testable import StatusServer

@Suite("Compatibility: names")
struct KeptNameTests {
  private static let reports: [String: any (Decodable & Sendable).Type] = [
    "status": StatusReport.self, "handover": HandoverReport.self, "maintenance": MaintenanceOutcome.self,
    "events": EventRecord.self, "record": RecordingReport.self, "report": AvailabilityReport.self,
    "why": WhyReport.self, "stats": StatsReport.self, "spans": SpansReport.self, "probes": ProbesReport.self,
    "trial": ProbeTrialReport.self, "services": ServicesReport.self, "drain": ServerDrainReport.self,
    "failure": Failure.self, "hook": HookMessage.self, "reload": ReloadReport.self,
  ]

  @Test func `keys of JSON, with their types`() throws {
    var coded: [String] = []
    for (name, report) in Self.reports {
      for row in try Interview.keys(of: report) {
        let (key, type) = ("\(name) \(row[0])", row[1])
        // What could be null need not be any more. An object is there if one of its keys is.
        coded += [key, "\(key) \(type)", "\(key) \(type)?"]
        coded += key.indices.filter { key[$0] == "." }.flatMap { ["\(key[..<$0]) object", "\(key[..<$0]) object?"] }
      }
    }
    try ReleasedNames.expect("json-keys", among: coded)
  }

  @Test func `requests of the control socket, with their keys`() throws {
    let filter = EventFilter(group: "web", kinds: [.peer], node: "beta", from: .now, until: .now)
    let earlier = EventFilter(before: EventPosition(time: .now, sequence: 1))
    let commands: [Command] = [
      .status(group: "web", watch: true), .handover(group: "web", to: "beta", force: true),
      .maintenance(on: true, forSeconds: 60),
      .events(since: 1, limit: 1, follow: true, matching: filter), .why(group: "web"), .stats, .probes(group: "web"),
      .probe(name: "http", group: "web"), .record, .services(group: "web"),
      .drain(ServerDrainRequest(service: "http", group: "web", server: "10.0.0.11", isOn: true, seconds: 60)),
      .events(since: nil, limit: 1, follow: false, matching: earlier), .reload(check: true, all: true),
      .drillMark(DrillMark(groups: ["web"], seconds: 60)), .resumeFailback(group: "web"),
      .checkVIPs(group: "web", pings: true), .served(node: "beta"),
    ]
    let coded: [String] = try commands.flatMap { command in
      let keys = try JSONDecoder().decode([String: JSON].self, from: Data(try Request(command).encoded())).keys
      return [command.name] + keys.map { "\(command.name) \($0)" }
    }
    try ReleasedNames.expect("requests", among: coded)
  }

  @Test func `kinds of events, with their fields`() throws {
    let coded: [String] = sampleRecords.flatMap { record in
      [record.kind.rawValue] + record.fields.keys.map { "\(record.kind) \($0)" }
    }
    try ReleasedNames.expect("events", among: coded)
  }

  @Test func `metrics, with their types and labels`() throws {
    let coded: [String] = Metrics.all.flatMap { metric in
      let name = "\(metric.name) \(metric.kind.rawValue)"
      return [name] + metric.labels.map { "\(name) \($0)" }
    }
    try ReleasedNames.expect("metrics", among: coded + ["\(Metrics.up.name) \(Metrics.up.kind.rawValue)"])
  }

  @Test func `variables of hooks`() throws {
    var message = HookMessage(
      hook: "server-up",
      time: .now,
      cluster: "shop",
      node: "alpha",
      group: "web",
      from: "failing",
      to: "passing",
      term: 0,
      reason: "passed",
      addresses: []
    )
    (message.service, message.server) = ("http", "10.0.0.11:80")
    try ReleasedNames.expect("hook-variables", among: Array(message.environment.keys))
  }

  @Test func `routes of baton-web`() throws {
    try ReleasedNames.expect("http-routes") { HTTPRoute(path: $0.replacing("{name}", with: "web")) != nil }
  }
}
