// The last failover, as the journal tells it and the headline says it.

import Control
import Testing

@testable import StatusServer

@Suite("Page: last failover")
struct MasterChangeTests {
  private typealias Step = (kind: EventKind, fields: [String: String])

  private static let elected: Step = (.transition, ["to": "master", "planned": "false", "reason": "no master"])
  private static let failed: Step = (.transition, ["from": "master", "planned": "false", "reason": "probe fails"])
  private static let failback: Step = (.transition, ["to": "master", "planned": "true", "reason": "preempted"])
  private static let beta: Step = (.master, ["node": "beta"])
  private static let start: Step = (.start, [:])

  /// The headline after these events, which are a minute apart and end a minute ago.
  private func headline(_ steps: Step...) -> String {
    let records: [EventRecord] = steps.enumerated().map { index, step in
      var record: EventRecord = Sample.event(UInt64(index), "\(step.kind) event")
      (record.kind, record.fields, record.level) = (step.kind, step.fields, .info)
      record.time = Sample.time + .seconds((index - steps.count) * 60)
      return record
    }
    var view: AgentView = Sample.view()
    view.changes = MasterChange.latest(in: records, of: Sample.status(), [])
    return Page(view).parts[0].html.text
  }

  @Test func `the first election is no failover, nor is a restart`() {
    #expect(!headline(Self.start, Self.elected, Self.failed, Self.start, Self.elected).contains("Last"))
  }

  @Test func `a drill does not hide the failover`() {
    let mark: Step = (.drill, ["phase": "running", "forSeconds": "90"])
    let text: String = headline(Self.elected, Self.failed, Self.beta, mark, Self.elected)
    #expect(text.contains("Last failover 3 min ago") && text.contains("Last drill 60 s ago"))
  }

  @Test func `a failback does not hide the failover`() {
    let text: String = headline(Self.elected, Self.failed, Self.beta, Self.start, Self.beta, Self.failback)
    #expect(text.contains("Last failover 4 min ago:</b> web from alpha to beta (probe fails)"))
    #expect(text.contains("Last handover 60 s ago:</b> web from beta to alpha (preempted)"))
  }

  @Test func `a third node knows a failover by the master's death`() {
    let text: String = headline(Self.beta, (.peer, ["node": "beta", "became": "dead"]), (.master, ["node": "gamma"]))
    #expect(text.contains("Last failover 60 s ago:</b> web from beta to gamma (peer event)"))
  }

  @Test func `a node that was down does not claim to know when it happened`() {
    #expect(headline(Self.elected, Self.start, Self.beta).contains("Last failover before the agent started 60 s ago"))
    #expect(headline(Self.beta, Self.start, Self.elected).contains("Last failover 60 s ago"))
  }
}
