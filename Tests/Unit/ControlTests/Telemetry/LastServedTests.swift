// When each node was last master, from the journal to the text and the metric.

import Base
import Control
import Testing

@Suite("Last served")
struct LastServedTests {
  private typealias Step = (second: Int64, kind: EventKind, fields: [String: String])

  /// One run of alpha's agent.
  private func run(after former: LastServed = LastServed(), nodes: Set<String> = ["alpha", "beta"], _ steps: [Step])
    -> LastServed
  {
    var served = LastServed(former.entries)
    served.configure(local: "alpha", nodes: nodes, groups: ["web"])
    for (second, kind, fields) in steps {
      let (time, group) = (Timestamp(milliseconds: second * 1000), ["peer", "start"].contains(kind) ? nil : "web")
      _ = served.take(
        EventRecord(sequence: 1, time: time, level: .info, group: group, kind: kind, message: "", fields: fields)
      )
    }
    return served
  }

  private func seconds(_ served: LastServed) -> [String: Int64]? {
    served.entries["web"]?.times.mapValues { $0.milliseconds / 1000 }
  }

  @Test func `a master served until its release or its last heartbeat`() {
    let served = run([
      (1, "transition", ["to": "master"]), (10, "transition", ["from": "master"]), (12, "master", ["node": "beta"]),
      (30, "peer", ["node": "beta", "became": "dead", "silenceMicroseconds": "3000000"]),
      (40, "master", ["node": "192.0.2.9"]),
    ])
    #expect(seconds(served) == ["alpha": 10, "beta": 27])
    #expect(seconds(run(after: served, nodes: ["alpha"], [])) == ["alpha": 10])
  }

  @Test func `a crashed master served until its last sign of life, whichever record comes first`() {
    let crashed = run([(1, "transition", ["to": "master"])])
    let steps: [Step] = [(900, "start", ["aliveUntil": "1970-01-01T00:00:50Z"]), (900, "master", ["node": "beta"])]
    for order in [steps, steps.reversed()] {
      #expect(seconds(run(after: crashed, order)) == ["alpha": 50, "beta": 900])
    }
  }

  @Test func `text and metric tell a time from no record`() {
    var stats = Samples.stats
    stats.status.groups[0].nodes[1].lastServed = Samples.ago(.seconds(45))
    let note = stats.status.groups[0].lastServedNote(at: Samples.time, \.readable)
    #expect(note == "beta was last master 45 s ago; gamma has never been seen as master")
    let series = Metrics.text(stats).split(separator: "\n").filter { $0.hasPrefix("baton_group_last_served") }
    let ends = series.map { String($0.split(separator: ",")[2]) }
    #expect(ends == [#"node="alpha"} 1767323045.678"#, #"node="beta"} 1767323000.678"#])
  }
}
