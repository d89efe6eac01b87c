// The JSON of the control socket and of `--json`, as Docs/Reference/API.md lists it.

import Control
import Foundation
import Testing

@Suite("Documents: JSON")
struct JSONTableTests {
  @Test func handover() throws { try compare("json-handover", HandoverReport.self) }

  @Test func maintenance() throws { try compare("json-maintenance", MaintenanceOutcome.self) }

  @Test func recording() throws { try compare("json-record", RecordingReport.self) }

  @Test func reload() throws { try compare("json-reload", ReloadReport.self) }

  @Test func report() throws { try compare("json-report", AvailabilityReport.self) }

  @Test func why() throws { try compare("json-why", WhyReport.self, describedElsewhere: ["group", "transitions"]) }

  @Test func stats() throws {
    let described = ["status", "lateness", "failovers", "handovers", "additions", "removals", "services"]
    try compare("json-stats", StatsReport.self, describedElsewhere: described)
    try compare("json-spans", SpansReport.self)
  }

  @Test func probes() throws {
    let described = ["groups[].probes", "groups[].nodes[].probes", "groups[].nodes[].found"]
    try compare("json-probes", ProbesReport.self, describedElsewhere: described)
  }

  @Test func `one attempt of a probe`() throws { try compare("json-trial", ProbeTrialReport.self) }

  @Test func drain() throws {
    try compare("json-drain", ServerDrainReport.self, describedElsewhere: ["service", "server"])
  }

  @Test func commands() throws {
    let commands: [Command] = [
      .status(group: "web", watch: true), .handover(group: "web", to: "beta", force: true),
      .maintenance(on: true, forSeconds: 60),
      .events(
        since: 1,
        limit: 1,
        follow: true,
        matching: EventFilter(
          group: "web",
          kinds: [.peer],
          node: "beta",
          from: .now,
          until: .now,
          before: EventPosition(time: .now, sequence: 1),
          latestOnly: true
        )
      ), .why(group: "web"), .served(node: "beta"), .stats, .probes(group: "web"),
      .probe(name: "http", group: "web"), .record, .services(group: "web"),
      .drain(ServerDrainRequest(service: "http", group: "web", server: "10.0.0.11", isOn: true, seconds: 60)),
      .reload(check: true, all: true), .checkVIPs(group: "web", pings: true),
      .drillMark(DrillMark(groups: ["web"], seconds: 60)),
      .resumeFailback(group: "web"),
    ]
    #expect(commands.map(\.name) == Command.names)
    let coded = try commands.map { command in
      let line = try JSONSerialization.jsonObject(with: Data(try Request(command).encoded())) as? [String: Any]
      let keys = try #require(line).keys.filter { $0 != "version" && $0 != "command" }
      return [command.name, keys.sorted().joined(separator: " "), command.isChange ? "root" : "reader"]
    }
    let documented = try DocumentTable.named("commands").rows("Command", "Keys", "Who").map {
      [plain($0[0]), codes(in: $0[1]).sorted().joined(separator: " "), $0[2]]
    }
    expectSame(documented, coded)
  }

  /// Compares the keys and their types. A document may say more of a type, as in `list of text`.
  private func compare<Report: Decodable>(
    _ name: String,
    _ type: Report.Type,
    describedElsewhere closed: [String] = []
  ) throws {
    let documented = try DocumentTable.named(name).rows("Key", "Type").map { row in
      let kind = row[1].prefix { $0 != " " && $0 != "?" }
      return [plain(row[0]), kind + (row[1].hasSuffix("?") ? "?" : "")]
    }
    expectSame(documented, try Interview.keys(of: type, closed: closed))
  }
}
