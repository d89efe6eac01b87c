// Takes a contender through a case, each time in a fresh lab, and judges what the client and the ARP observer saw.

import Base
import Testbed

struct CaseRunner {
  /// Sums up all runs of a case.
  struct Outcome {
    let medianOutage: Duration
    let finding: Finding
  }

  let workspace: Workspace
  /// How often each case runs.
  var runs: Int = 1
  /// How long the client keeps asking after a case has ended.
  let rest: Duration
  /// How long two hosts may answer at once.
  var overlap: Duration = .zero
  /// An allowance for a busy machine. It widens the outage budget and no other.
  var slack: Duration = .zero

  func run(_ row: Case, on contender: Contender, narrate: (String) -> Void) throws(DrillError) -> Outcome {
    narrate(contender.subject(of: row))
    let all: [Measurement] = try (0..<(row.runsOnce ? 1 : runs)).map { number throws(DrillError) in
      // Each run begins at another moment between two heartbeats.
      try measure(row, on: contender, after: contender.plan.interval * number / runs)
    }
    return judge(all, of: row, on: contender)
  }

  private func measure(_ row: Case, on contender: Contender, after delay: Duration) throws(DrillError) -> Measurement {
    // Real-time priority keeps other programs on this machine from delaying the hosts.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    let cluster: Cluster<ClusterPlan> = try contender.settledCluster(in: workspace)
    defer { cluster.tearDown() }
    try cluster.perform(row.preparation)
    MonotonicClock.sleep(for: delay)
    let changes: Int = cluster.agent.stateChanges(on: cluster.alpha)
    var measurement: Measurement = try cluster.measure(restingFor: rest) { () throws(DrillError) in
      try cluster.perform(row.steps)
      cluster.expectEnd(row.ends)
    }
    if row.ends == .unmoved { measurement.stateChanges = abs(cluster.agent.stateChanges(on: cluster.alpha) - changes) }
    return measurement
  }

  private func judge(_ all: [Measurement], of row: Case, on contender: Contender) -> Outcome {
    let outages: [Duration] = all.map(\.outage).sorted()
    let (median, worst): (Duration, Duration) = (outages[outages.count / 2], outages[outages.count - 1])
    let twoHosts: Duration = all.map(\.twoHosts).max() ?? .zero
    let changes: Int = all.map(\.stateChanges).max() ?? 0
    let problems: [String] = all.flatMap(\.problems)
    let limit: Duration = row.budget + slack

    var facts: [String] = ["outage \(median.readable), worst \(worst.readable)", "two hosts \(twoHosts.readable)"]
    if changes > 0 { facts.append("\(changes) changes of state") }
    let allowedOverlap: String = overlap == .zero ? "never two hosts" : "two hosts \(overlap.readable)"
    let isKept: Bool = median <= limit && twoHosts <= overlap && changes == 0 && problems.isEmpty
    let finding = Finding(
      subject: contender.subject(of: row),
      measured: (facts + problems.prefix(3)).joined(separator: "; "),
      budget: contender.isJudged ? "median \(limit.readable), \(allowedOverlap)" : "",
      passed: contender.isJudged ? isKept : nil,
      figures: [
        "medianMilliseconds": median.milliseconds, "worstMilliseconds": worst.milliseconds,
        "twoHostsMilliseconds": twoHosts.milliseconds, "stateChanges": Double(changes),
        "problems": Double(problems.count),
      ]
    )
    return Outcome(medianOutage: median, finding: finding)
  }
}

extension Cluster where Plan == ClusterPlan {
  fileprivate func perform(_ steps: Case.Steps) throws(DrillError) {
    for step in steps(self) {
      switch step {
      case .inject(let fault): try inject(fault)
      case .heal: try heal(parentsFirst: true)
      case .start(let host): try start(on: host)
      case .stop(let host): try stop(host)
      case .handOver(let old, let new): try agent.handOver(from: old, to: new)
      case .wait(let span): MonotonicClock.sleep(for: span)
      case .expect(let answering): expect(answering)
      case .run(let action): try action(self)
      }
    }
  }

  fileprivate func expectEnd(_ end: Case.End) {
    switch end {
    case .onAlpha: expect([alpha])
    case .onBeta: expect([beta])
    case .onOneHost: expectOneHost()
    case .unmoved:
      // A needless takeover would have come by then.
      MonotonicClock.sleep(for: plan.interval * 5)
      expect([alpha])
    }
  }
}
