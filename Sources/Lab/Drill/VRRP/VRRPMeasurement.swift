// Baton beside others that speak VRRP: what clients see while hosts are exchanged one by one, and what they see of two hosts with
// keepalived.

import Testbed

/// Measures how Baton gets on with other routers.
package struct VRRPMeasurement: Sendable {
  let agent: Baton
  package var forms = VRRPForm.allCases
  /// The names of the cases to run; all if empty.
  package var events: [String] = []
  package var runs = 1

  private static let interval: Duration = .seconds(1)

  package init(agent: Baton) { self.agent = agent }

  /// Measures each case in each form, with Baton on either host, and with keepalived on both.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    // The master hears of its successor when that one has begun. One question in between may have two answers.
    let overlap: Duration = .milliseconds(5)
    let runner = CaseRunner(
      workspace: workspace,
      runs: runs,
      rest: Self.interval + .milliseconds(500),
      overlap: overlap
    )
    var findings: [Finding] = []
    for pair in try pairs() {
      let contender = Contender(
        agent: pair,
        plan: ClusterPlan(interval: Self.interval),
        title: "\(pair.form.rawValue), \(pair.name)",
        features: pair.first is BatonRouter ? [.lease] : [],
        isJudged: pair.first is BatonRouter || pair.second is BatonRouter
      )
      for row in try Self.cases(takeover: pair.second.takeover).named(events) {
        let noLease: String = "\(pair.first.name) has no lease, and both would answer"
        if let obstacle = contender.canRun(row) ? pair.second.obstacle(to: pair.form) : noLease {
          findings.append(.leftOut(contender.subject(of: row), obstacle, budget: "none"))
        } else {
          findings.append(try runner.run(row, on: contender, narrate: narrate).finding)
        }
      }
    }
    return findings
  }

  private func pairs() throws(DrillError) -> [RouterPair] {
    let baton = BatonRouter(agent: agent)
    let keepalived = KeepalivedRouter(agent: try Keepalived())
    var routers: [(any VRRPRouter, any VRRPRouter)] = [
      (keepalived, keepalived), (baton, keepalived), (keepalived, baton),
    ]
    if let frr = try? FRRRouter() { routers.append((baton, frr)) }
    return forms.flatMap { form in routers.map { RouterPair(form: form, first: $0.0, second: $0.1) } }
  }

  /// - Parameter takeover: How long beta's router takes to serve once it is master.
  private static func cases(takeover: Duration) -> [Case] {
    let none: Duration = .milliseconds(5)
    // The skew of priority 100 is 0.61 s. Some milliseconds are for the machine.
    let skew: Duration = .milliseconds(630) + takeover
    let masterDown: Duration = interval * 3 + skew
    let withoutBeta: Case.Steps = { [.stop($0.beta)] }
    let withoutAlpha: Case.Steps = { [.stop($0.alpha), .expect([$0.beta])] }
    return [
      Case("start", "the backup starts", ends: .unmoved, within: none, after: withoutBeta) { [.start($0.beta)] },
      Case("stop", "the master stops", ends: .onBeta, within: skew) { [.inject(.stop($0.alpha))] },
      Case("priority", "the master's priority falls", ends: .onBeta, within: none) {
        [.inject(.failHealthCheck($0.alpha))]
      },
      Case("power-off", "the master's host loses power", ends: .onBeta, within: masterDown) {
        [.inject(.powerOff($0.alpha))]
      },
      Case("return", "the master returns", ends: .onAlpha, within: none, after: withoutAlpha) { [.start($0.alpha)] },
      Case("hang", "the master's processes hang, and wake up", ends: .onOneHost, within: masterDown, needs: .lease) {
        [.inject(.freeze($0.alpha)), .expect([$0.beta]), .heal]
      },
      Case("kill", "the master's processes are killed", ends: .onBeta, within: masterDown, needs: .lease) {
        [.inject(.kill($0.alpha))]
      },
      // The guardian sends the advertisement with priority 0, so a crash costs as much as a stop.
      Case("kill-agent", "the master's agent is killed", ends: .onBeta, within: skew, needs: .lease) {
        [.inject(.kill($0.alpha, .agent))]
      },
    ]
  }
}
