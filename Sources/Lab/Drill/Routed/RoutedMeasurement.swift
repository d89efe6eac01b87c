// Measures the outage of a client behind a router when a VIP that is announced by BGP moves.

import Base
import Settings
import Testbed

/// Measures failovers behind BIRD and FRR, with a hold time of 90 s and no BFD.
package struct RoutedMeasurement: Sendable {
  package let agent: Baton
  package var rows: [RoutedRow] = RoutedRow.allCases
  package var routers: [RoutingDaemon.Kind] = RoutingDaemon.Kind.allCases
  package var interval: Duration = ClusterSettings.defaultInterval
  package var runs: Int = 1
  /// How long the client waits for another speaker's failover.
  package var giveUp: Duration = .seconds(3)
  /// An allowance for a busy machine. It widens the outage budget and no other.
  package var slack: Duration = .zero

  package init(agent: Baton) { self.agent = agent }

  /// Measures each row behind each router, each time in a fresh lab. Other speakers are measured behind the first router only.
  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    // Real-time priority keeps other programs on this machine from delaying the hosts.
    Precedence.take(Precedence.hosts)
    defer { Precedence.take(0) }
    var findings: [Finding] = []
    for router in routers {
      for row in rows where row.otherSpeaker == nil || router == routers.first {
        let subject: String = "\(router.title): \(row.title)"
        narrate("routed: \(subject)")
        if let other = row.otherSpeaker {
          findings.append(try compare(other, subject, router, workspace))
          continue
        }
        let results: [[RoutedClients.Result]] = try (0..<runs).map { (run: Int) throws(DrillError) in
          try measure(row, router, after: interval * run / runs, workspace)
        }
        findings.append(finding(subject, row, results))
      }
    }
    return findings
  }

  /// - Parameter phase: Spreads the runs over the time between two heartbeats.
  private func measure(
    _ row: RoutedRow,
    _ router: RoutingDaemon.Kind,
    after phase: Duration,
    _ workspace: Workspace
  ) throws(DrillError) -> [RoutedClients.Result] {
    let plan: RoutedPlan = row.plan(interval: interval)
    let cluster = try Cluster(agent: agent, plan: plan, router: router, workspace: workspace)
    defer { cluster.tearDown() }
    try cluster.startDaemons()
    try cluster.settle()
    // `settle` may have handed the group over.
    MonotonicClock.sleep(for: row == .drain ? RoutedRow.drainTime : .zero)
    let clients = try RoutedClients(in: cluster)
    defer { clients.end() }
    var begin: Instant = MonotonicClock.now
    MonotonicClock.sleep(for: .milliseconds(300) + phase)
    try perform(row, cluster, router)
    if row == .routerRestart { begin = MonotonicClock.now }
    let successor: Host = row == .routerRestart ? cluster.alpha : cluster.beta
    try cluster.require("\(successor.name) to serve the client") { clients.areServed(by: successor) }
    if row == .partition { try cluster.heal() }
    MonotonicClock.sleep(for: interval * 2 + (row == .drain ? RoutedRow.drainTime : .milliseconds(300)))
    let results: [RoutedClients.Result] = try clients.finish(since: begin, successor: successor)
    try cluster.require("all routes to lead to \(successor.name)", within: .seconds(2)) {
      cluster.lab.routeCount(to: successor) == plan.virtualAddresses.count
    }
    return results
  }

  private func perform(_ row: RoutedRow, _ cluster: Cluster<RoutedPlan>, _ router: RoutingDaemon.Kind)
    throws(DrillError)
  {
    switch row {
    case .powerOff, .exabgp, .frrSpeaker, .prefixes: try cluster.inject(.powerOff(cluster.alpha))
    case .handover, .drain: try agent.handOver(from: cluster.alpha, to: cluster.beta)
    case .stop: try cluster.inject(.stop(cluster.alpha))
    case .killAgent: try cluster.inject(.kill(cluster.alpha, .agent))
    case .hangAgent: try cluster.inject(.freeze(cluster.alpha, .agent))
    case .hang: try cluster.inject(.freeze(cluster.alpha))
    case .partition: try cluster.inject(.cut(cluster.alpha, from: Array(cluster.hosts.dropFirst())))
    case .routerRestart:
      try cluster.lab.stopRouter()
      // Long enough for the speaker's retries to slow down.
      MonotonicClock.sleep(for: .seconds(2))
      try cluster.startRouter(router)
    }
  }

  private func compare(
    _ other: OtherSpeaker,
    _ subject: String,
    _ router: RoutingDaemon.Kind,
    _ workspace: Workspace
  ) throws(DrillError) -> Finding {
    guard other.isInstalled else { return .leftOut(subject, "not installed", budget: "") }
    let cluster = try Cluster(agent: agent, plan: RoutedPlan(), router: router, workspace: workspace)
    defer { cluster.tearDown() }
    for host in cluster.hosts { try other.start(on: host, in: cluster.lab, holdTime: RoutedRow.holdTime) }
    try cluster.require("the standby's routes") {
      zip(RoutedLab.virtualAddresses, cluster.beta.addresses).allSatisfy {
        cluster.router?.paths(to: $0).contains($1) == true
      }
    }
    try cluster.awaitRoutes(to: [cluster.alpha])
    let clients = try RoutedClients(in: cluster)
    defer { clients.end() }
    let begin: Instant = MonotonicClock.now
    try cluster.inject(.powerOff(cluster.alpha))
    guard MonotonicClock.wait(atMost: giveUp, until: { clients.areServed(by: cluster.beta) }) else {
      let figures: [String: Double] = ["atLeastMilliseconds": giveUp.milliseconds]
      return Finding(
        subject: subject,
        measured: "more than \(giveUp.readable)",
        budget: "",
        passed: nil,
        figures: figures
      )
    }
    let results: [RoutedClients.Result] = try clients.finish(since: begin, successor: cluster.beta)
    let outages: [Duration] = results.map(\.outage.measured)
    return Finding(
      subject: subject,
      measured: Self.text(outages),
      budget: "",
      passed: nil,
      figures: Self.figures(outages)
    )
  }

  /// Every run must keep its budget, with the delay that the router had in that run.
  private func finding(_ subject: String, _ row: RoutedRow, _ runs: [[RoutedClients.Result]]) -> Finding {
    let all: [RoutedClients.Result] = runs.flatMap { $0 }
    let medians: [Duration] = [0, 1].map { family in runs.map { $0[family].outage.measured }.median }
    let worst: Duration = all.map(\.outage.measured).max() ?? .zero
    let delay: Duration = all.map(\.delay).median
    // A drain means that both hosts answer.
    let twoHosts: Duration = row == .drain ? .zero : all.map(\.twoHosts).max() ?? .zero
    let judgements: [Reading.Judgement] = all.map {
      $0.outage.judgement(allowed: row.budget(interval: interval, routerDelay: $0.delay) + slack)
    }
    let isMissed: Bool = twoHosts > .zero || judgements.contains(.missed)
    var parts: [String] = [Self.text(medians)]
    if runs.count > 1 { parts.append("worst \(worst.readable)") }
    if delay > .zero { parts.append("router's delay \(delay.readable)") }
    if twoHosts > .zero { parts.append("two hosts \(twoHosts.readable)") }
    if judgements.contains(.noisy) { parts.append("the machine was late itself") }
    var figures: [String: Double] = Self.figures(medians)
    figures["worstMilliseconds"] = worst.milliseconds
    figures["routerMilliseconds"] = delay.milliseconds
    figures["twoHostsMilliseconds"] = twoHosts.milliseconds
    return Finding(
      subject: subject,
      measured: parts.joined(separator: "; "),
      budget: (row.budget(interval: interval, routerDelay: delay) + slack).readable
        + (row == .drain ? "" : ", never two hosts"),
      passed: isMissed ? false : judgements.contains(.noisy) ? nil : true,
      figures: figures
    )
  }

  private static func text(_ outages: [Duration]) -> String {
    "IPv4 \(outages[0].readable), IPv6 \(outages[1].readable)"
  }

  private static func figures(_ outages: [Duration]) -> [String: Double] {
    ["ipv4Milliseconds": outages[0].milliseconds, "ipv6Milliseconds": outages[1].milliseconds]
  }
}
