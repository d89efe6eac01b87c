// A node whose service fails is not called healthy or ready, even if it stays eligible.

import Control
import Testing

@testable import baton

@Suite struct ServiceFailureTests {
  /// A healthy pair with master alpha, but for the probe `chk`, which has these outcomes on alpha and beta.
  private func pair(
    _ outcomes: [String],
    kind: String = "http",
    consequence: String = "weight -2",
    besidePassingProbe: Bool = false
  ) -> StatusReport {
    var (status, web) = (Samples.status, Samples.web)
    status.nodes.removeLast()
    status.nodes[1].paths.removeLast()
    status.nodes[1].configurationMatches = true
    web.virtualAddresses.removeLast()
    web.nodes.removeLast()
    var probe = web.probes[0]
    probe.name = "chk"
    probe.kind = .init(rawValue: kind)
    probe.consequence = .init(rawValue: consequence)
    web.probes = (besidePassingProbe ? web.probes : []) + [probe]
    for (index, outcome) in outcomes.enumerated() {
      web.nodes[index].probes.append(PeerProbeReport(name: "chk", outcome: .init(rawValue: outcome)))
    }
    status.groups = [web]
    return status
  }

  @Test func `a handover-only standby is not called ready`() {
    var status = pair(["passed", "passed"])
    (status.groups[0].nodes[1].eligible, status.groups[0].nodes[1].awaitsHandover) = (false, true)
    #expect(Headline(status).summary == "alpha is master of web, and beta takes over only by `baton handover`.")
    status.groups += pair(["passed", "passed"]).groups
    #expect(Headline(status).summary == "All 2 groups are served, and 1 can move only by `baton handover`.")
  }

  @Test func `a replica is not called ready`() {
    var status = pair(["passed", "passed"])
    (status.groups[0].nodes[1].state, status.groups[0].nodes[1].eligible) = (.fault, false)
    status.groups[0].nodes[1].otherRole = "replica"
    #expect(Headline(status).summary == "alpha is master of web, and beta takes over once it is promoted.")
  }

  @Test func `the headline and the forecast name the same standby`() {
    var status = pair(["passed", "passed"])
    var manual = status.groups[0].nodes[1]
    (manual.node, manual.eligible, manual.awaitsHandover) = ("gamma", false, true)
    (status.groups[0].nodes[1].state, status.groups[0].nodes[1].eligible) = (.fault, false)
    status.groups[0].nodes[1].otherRole = "replica"
    status.groups[0].nodes.append(manual)
    #expect(Headline(status).summary == "alpha is master of web, and gamma takes over only by `baton handover`.")
    #expect(status.forecast(for: status.groups[0]).hasSuffix("`baton handover web --to gamma`"))
  }

  private func diagnosis(_ status: StatusReport) -> Diagnosis {
    var diagnosis = Diagnosis()
    diagnosis.take(status, outage: Headline(status).outage)
    return diagnosis
  }

  @Test(arguments: [("http", "weight -2"), ("exec", "weight -2"), ("process", "ignore")])
  func `a standby whose service fails is a warning, and forbids no stop`(kind: String, consequence: String) {
    let status = pair(["passed", "timeout"], kind: kind, consequence: consequence)
    #expect(Headline(status).lines == ["Degraded: alpha serves web."])
    #expect(Headline(status).findings.map(\.line) == ["web: probe chk fails on beta: timeout"])
    #expect(status.groups[0].standbyNames == ["beta (probe fails)"])
    #expect(status.forecast(for: status.groups[0]).hasSuffix(", but probe chk fails there"))
    #expect(!diagnosis(status).isBad && status.withStopVerdict.safeToStop == true)
  }

  @Test func `a master whose service fails comes first, and is only a warning in diagnose`() {
    var status = pair(["timeout", "passed"])
    #expect(Headline(status).lines == ["web may be down: probe chk fails on master alpha: timeout"])
    #expect(Headline(status).findings.isEmpty)
    #expect(diagnosis(status).items.first?.grade == .warning && !diagnosis(status).isBad)
    status.groups[0].nodes[1].eligible = false
    #expect(diagnosis(status).isBad, "there is no standby")
  }

  @Test(arguments: [("exec", "weight -10", true), ("tcp", "ignore", true), ("tcp", "weight -10", false)])
  func `a passing probe of the service overrules a flag`(kind: String, consequence: String, isHealthy: Bool) {
    let status = pair(["timeout", "timeout"], kind: kind, consequence: consequence, besidePassingProbe: true)
    #expect((Headline(status).title == "Healthy") == isHealthy && !diagnosis(status).isBad)
  }

  @Test func `a replica is a healthy standby, but no healthy master`() {
    #expect(Headline(pair(["passed", "wrong role"], kind: "redis")).title == "Healthy")
    #expect(Headline(pair(["wrong role", "passed"], kind: "redis")).title == "web may be down")
  }

  @Test(arguments: [("timeout", "probe chk fails on beta: timeout"), ("passed", nil)] as [(String, String?)])
  func `a handover warns if the service fails on its target`(outcome: String, warning: String?) {
    let report = HandoverReport(group: "web", from: "alpha", to: "beta", term: 13, tookMicroseconds: 1_250)
    #expect(Handover.warning(after: report, in: pair(["passed", outcome])) == warning)
  }
}
