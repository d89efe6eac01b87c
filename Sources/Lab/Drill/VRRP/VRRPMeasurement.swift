// Baton beside others that speak VRRP: what clients see while hosts are exchanged one by one, and what they see of two hosts with
// keepalived.

import Base
import Election
import Testbed

/// Measures how Baton gets on with other routers.
package struct VRRPMeasurement: Sendable {
  /// An event in a pair, of which alpha is master and has the higher priority.
  package enum Event: String, CaseIterable, Sendable {
    case start = "the backup starts"
    case stop = "the master stops"
    case priority = "the master's priority falls"
    case powerOff = "the master's host loses power"
    case comesBack = "the master returns"
    case hangs = "the master's processes hang, and wake up"
    case dies = "the master's processes are killed"
    case crashes = "the master's agent is killed"

    /// Whether only a lease ends the master's answers then.
    fileprivate var needsLease: Bool { self == .hangs || self == .dies || self == .crashes }
  }

  let agent: Baton
  package var forms = VRRPForm.allCases
  package var events = Event.allCases
  package var runs = 1

  package init(agent: Baton) { self.agent = agent }

  /// Measures each event in each form, with Baton on either host, and with keepalived on both.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    let baton = BatonRouter(agent: agent)
    let keepalived = KeepalivedRouter(agent: try Keepalived())
    let frr = try? FRRRouter()
    var findings: [Finding] = []
    for form in forms {
      var pairs = [
        RouterPair(form: form, first: keepalived, second: keepalived),
        RouterPair(form: form, first: baton, second: keepalived),
        RouterPair(form: form, first: keepalived, second: baton),
      ]
      if let frr { pairs.append(RouterPair(form: form, first: baton, second: frr)) }
      for event in events {
        for pair in pairs {
          if let obstacle = obstacle(to: event, pair) {
            findings.append(.leftOut("\(form.rawValue), \(pair.name): \(event.rawValue)", obstacle, budget: "none"))
          } else {
            findings.append(finding(event, pair, try measure(event, pair, workspace, narrate)))
          }
        }
      }
    }
    return findings
  }

  private func obstacle(to event: Event, _ pair: RouterPair) -> String? {
    if event.needsLease, !(pair.first is BatonRouter) {
      return "\(pair.first.name) has no lease, and both would answer"
    }
    return pair.second.obstacle(to: pair.form)
  }

  private func measure(
    _ event: Event,
    _ pair: RouterPair,
    _ workspace: Workspace,
    _ narrate: (String) -> Void
  ) throws(DrillError) -> [Measurement] {
    narrate("\(pair.form.rawValue), \(pair.name): \(event.rawValue)")
    var all: [Measurement] = []
    for _ in 0..<runs { all.append(try measure(event, pair, workspace)) }
    return all
  }

  private func measure(
    _ event: Event,
    _ pair: RouterPair,
    _ workspace: Workspace
  ) throws(DrillError) -> Measurement {
    // Real-time priority keeps other programs on this machine from delaying the hosts.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    let plan = ClusterPlan(interval: .seconds(1))
    let cluster = try Cluster(agent: pair, plan: plan, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.settle()
    try prepare(event, cluster)
    return try cluster.measure(restingFor: plan.interval + .milliseconds(500)) { () throws(DrillError) in
      try perform(event, cluster)
    }
  }

  private func prepare(_ event: Event, _ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    switch event {
    case .start: try cluster.stop(cluster.beta)
    case .comesBack:
      try cluster.stop(cluster.alpha)
      cluster.expect([cluster.beta])
    case .stop, .priority, .powerOff, .hangs, .dies, .crashes: break
    }
  }

  private func perform(_ event: Event, _ cluster: Cluster<ClusterPlan>) throws(DrillError) {
    let (alpha, beta) = (cluster.alpha, cluster.beta)
    switch event {
    case .start:
      try cluster.start(on: beta)
      MonotonicClock.sleep(for: cluster.plan.interval * 5)
      cluster.expect([alpha])
    case .stop:
      try cluster.inject(.stop(alpha))
      cluster.expect([beta])
    case .priority:
      try cluster.inject(.failHealthCheck(alpha))
      cluster.expect([beta])
    case .powerOff:
      try cluster.inject(.powerOff(alpha))
      cluster.expect([beta])
    case .comesBack:
      try cluster.start(on: alpha)
      cluster.expect([alpha])
    case .dies:
      try cluster.inject(.kill(alpha))
      cluster.expect([beta])
    case .crashes:
      try cluster.inject(.kill(alpha, .agent))
      cluster.expect([beta])
    case .hangs:
      try cluster.inject(.freeze(alpha))
      cluster.expect([beta])
      try cluster.heal(parentsFirst: true)
    }
  }

  private func finding(_ event: Event, _ pair: RouterPair, _ all: [Measurement]) -> Finding {
    // A pair without Baton is measured only for comparison.
    let isJudged = pair.first is BatonRouter || pair.second is BatonRouter
    let outages = all.map(\.outage).sorted()
    let (median, worst) = (outages[outages.count / 2], outages[outages.count - 1])
    let two = all.map(\.twoHosts).max() ?? .zero
    let limit = event.budget + (event.moves ? pair.second.takeover : .zero)
    let problem = all.flatMap(\.problems).first
    // The master hears of its successor when that one has begun. One question in between may have two answers.
    let moment = Duration.milliseconds(5)
    return Finding(
      subject: "\(pair.form.rawValue), \(pair.name): \(event.rawValue)",
      measured: "outage \(median.readable)" + (all.count > 1 ? ", worst \(worst.readable)" : "")
        + "; two hosts \(two.readable)" + (problem.map { "; \($0)" } ?? ""),
      budget: isJudged ? "outage \(limit.readable), two hosts \(moment.readable)" : "",
      passed: isJudged ? median <= limit && two <= moment && problem == nil : nil,
      figures: ["medianMilliseconds": median.milliseconds, "twoHostsMilliseconds": two.milliseconds]
    )
  }
}

extension VRRPMeasurement.Event {
  /// Whether the second host takes over from one that has gone.
  fileprivate var moves: Bool { self == .stop || self == .powerOff || needsLease }

  /// The skew of priority 100 is 0.61 s. Some milliseconds are for the machine.
  fileprivate var budget: Duration {
    switch self {
    case .start, .priority, .comesBack: .milliseconds(5)
    // After a crash the guardian sends the advertisement with priority 0, so a crash costs as much as a stop.
    case .stop, .crashes: .milliseconds(630)
    case .powerOff, .hangs, .dies: .milliseconds(3630)
    }
  }
}
