// The requests of the control socket, as Docs/Reference/API.md lists them.

import Control
import Foundation
import Testing

@Suite("Documents: JSON")
struct JSONTableTests {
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
}
