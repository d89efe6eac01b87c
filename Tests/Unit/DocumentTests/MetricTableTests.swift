// The metrics, as Docs/Reference/Metrics.md lists them.

import Control
import Foundation
import Testing

@Test func `the documented metrics are those that Prometheus gets`() throws {
  let documented = try DocumentTable.named("metrics").rows("Metric", "Type", "Labels", "Meaning").map {
    [plain($0[0]), $0[1], codes(in: $0[2]).joined(separator: " "), $0[3]]
  }
  let up = [Metrics.up.name, Metrics.up.kind.rawValue, "", Metrics.up.help]
  let coded = Metrics.all.map { [$0.name, $0.kind.rawValue, $0.labels.joined(separator: " "), $0.help] }
  expectSame(documented, [up] + coded)
}

@Test("what alerts and dashboard ask for is there", arguments: ["prometheus/baton.rules.yml", "grafana/baton.json"])
func queries(file: String) throws {
  let project = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..")
  let text = try String(contentsOf: project.appendingPathComponent("etc/shipped/\(file)"), encoding: .utf8)
  let asked = Set(text.matches(of: /\bbaton_\w+/).map { String($0.0) })
  let series = Metrics.all.flatMap { metric in
    metric.kind == .histogram ? ["_bucket", "_sum", "_count"].map { metric.name + $0 } : [metric.name]
  }
  #expect(asked.count > 5 && asked.subtracting(series + [Metrics.up.name]).isEmpty)
}
