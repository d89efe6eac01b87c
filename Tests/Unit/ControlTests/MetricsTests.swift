// What Prometheus gets to read, and what its own tool says of that.

import Control
import Foundation
import Testing

@Suite("Metrics")
struct MetricsTests {
  private func lines(_ text: String) -> [Substring] { text.split(separator: "\n") }

  @Test func `the sample cluster has the series that its status and its numbers say`() {
    let text = lines(Metrics.text(Samples.stats))
    for line in [
      #"baton_up 1"#, #"baton_build_info{cluster="shop",version="0.5.0"} 1"#,
      #"baton_group_state{cluster="shop",group="web"} 2"#, #"baton_group_state{cluster="shop",group="database"} 3"#,
      #"baton_group_master{cluster="shop",group="web"} 1"#,
      #"baton_group_has_master{cluster="shop",group="database"} 0"#,
      #"baton_group_standbys{cluster="shop",group="web"} 1"#,
      #"baton_group_addresses_present{cluster="shop",group="web"} 1"#,
      #"baton_group_transitions_total{cluster="shop",group="web",to="master",reason="master dead"} 2"#,
      #"baton_lease_remaining_seconds{cluster="shop"} 0.1432"#, #"baton_gate_present{cluster="shop"} 1"#,
      #"baton_path_round_trip_seconds{cluster="shop",peer="beta",path="1"} 0.000212"#,
      #"baton_path_up{cluster="shop",peer="beta",path="2"} 0"#,
      #"baton_heartbeats_refused_total{cluster="shop",cause="replayed"} 12"#,
      #"baton_failover_duration_seconds_bucket{cluster="shop",le="0.1024"} 0"#,
      #"baton_failover_duration_seconds_bucket{cluster="shop",le="0.2048"} 1"#,
      #"baton_probe_passing{cluster="shop",group="database",probe="postgres"} 0"#,
    ] { #expect(text.contains(line[...]), "\(line)") }
    // What is not known is absent, and never 0.
    #expect(!text.contains { $0.hasPrefix(#"baton_path_round_trip_seconds{cluster="shop",peer="beta",path="2"}"#) })
    #expect(!text.contains { $0.hasPrefix(#"baton_peer_configuration_matches{cluster="shop",peer="gamma"}"#) })
  }

  @Test func `labels are escaped, and a histogram has its bound last`() {
    let metric = Metric<String>("m", .histogram, #"A "help" \."#, labels: ["l"]) {
      [.init($0, spans: .init(count: 3, sum: 1.5, buckets: [(0.25, 1)])), .init("plain", value: 2.0)]
    }
    let expected = #"""
      # HELP m A "help" \\.
      # TYPE m histogram
      m_bucket{c="é",l="a\"\\\n",le="0.25"} 1
      m_bucket{c="é",l="a\"\\\n",le="+Inf"} 3
      m_sum{c="é",l="a\"\\\n"} 1.5
      m_count{c="é",l="a\"\\\n"} 3
      m{c="é",l="plain"} 2

      """#
    #expect(metric.text(of: "a\"\\\n", common: [("c", "é")]) == expected)
  }

  @Test func `nothing is left of the state of an agent that does not answer`() {
    let text = Metrics.text(silentBecause: "batond is not running:\nnobody answers")
    #expect(lines(text).filter { !$0.hasPrefix("#") } == ["baton_up 0"])
    #expect(text.hasPrefix("# batond is not running:\n# nobody answers\n"))
  }

  @Test("promtool has nothing against them", arguments: [true, false])
  func convention(isAnswered: Bool) throws {
    let promtool = Process()
    let (input, output) = (Pipe(), Pipe())
    promtool.executableURL = URL(fileURLWithPath: "/usr/bin/promtool")
    promtool.arguments = ["check", "metrics"]
    (promtool.standardInput, promtool.standardOutput, promtool.standardError) = (input, output, output)
    try promtool.run()
    let text = isAnswered ? Metrics.text(Samples.stats) : Metrics.text(silentBecause: "batond is not running")
    try input.fileHandleForWriting.write(contentsOf: Data(text.utf8))
    try input.fileHandleForWriting.close()
    let said = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    promtool.waitUntilExit()
    #expect(promtool.terminationStatus == 0 && said.isEmpty, "\(said)")
  }
}
