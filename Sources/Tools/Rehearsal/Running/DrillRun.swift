// `baton drill` from its start to its end: plan, checks, the question, the trials, and a look at what is left.

import Base
import Rollout
import Settings
import System

package struct DrillRun {
  let site: DrillSite
  let options: DrillOptions

  private var console: any Console { site.console }

  /// Throws only while nothing has been changed.
  package func run() throws(RolloutError) -> DrillReport {
    let found: ClusterView = try site.view(of: site.nodes)
    let planner = DrillPlanner(
      settings: site.settings,
      view: found,
      sessionAddresses: site.sessionAddresses,
      options: options,
      localNode: site.localNode
    )
    let plan: DrillPlan = try planner.plan()
    let survey: TargetSurvey
    do throws(RolloutError) {
      try checkHosts(for: plan.trials)
      survey = try TargetSurvey(site: site, groups: plan.groups, planner: planner)
    } catch {
      var refusal: RolloutError = error
      refusal.details += plan.missing.map(\.description)
      throw refusal
    }
    var report = DrillReport(onNode: site.localNode)
    let coverage = Coverage(plan: plan, targets: survey.targets, namesPorts: !options.ports.isEmpty)
    (report.onlyPinged, report.onlyPingedAddresses) = (coverage.onlyPingedGroups, coverage.onlyPingedAddresses)
    report.notMeasured = coverage.probedPorts + coverage.addresses + survey.gaps + coverage.cuts
    report.plan = DrillPlanText(planner: planner, plan: plan).lines(
      targets: survey.targets,
      onlyPinged: report.onlyPinged + report.onlyPingedAddresses,
      omissions: survey.omissions + report.notMeasured,
      on: site.localNode
    )
    report.plan.forEach(console.say)
    try requireArguments(of: plan)
    guard !options.isDryRun else { return report }
    guard console.confirm("Start the drill?") else {
      throw RolloutError(.failed, "nothing was changed", hint: "answer `yes` on a terminal, or pass --yes")
    }
    do throws(RolloutError) {
      try carryOut(plan, planner, survey.targets, &report)
    } catch {
      report.failure = .init(error)
    }
    if !report.steps.isEmpty { report.leftovers = leftovers(of: plan, since: found, isPatient: report.failure == nil) }
    _ = site.mark([], for: .zero)
    report.result = report.failure == nil && report.leftovers.isEmpty ? .passed : .failed
    return report
  }

  private func requireArguments(of plan: DrillPlan) throws(RolloutError) {
    guard !plan.missing.isEmpty else { return }
    throw RolloutError(
      .failed,
      "the drill has not started",
      details: plan.missing.map(\.description),
      hint: "if you accept the plan, add `\(plan.missing.map(\.word).uniqued().joined(separator: " "))` to the command"
    )
  }

  private func carryOut(
    _ plan: DrillPlan,
    _ planner: DrillPlanner,
    _ targets: [ClientTarget],
    _ report: inout DrillReport
  ) throws(RolloutError) {
    var number: Int = 0
    var named: Set<String> = []
    var tally = OutageTally()
    for trial in plan.trials where report.failure == nil {
      let own: [ClientTarget] = ClientTarget.share(targets, among: trial.groups)
      let runner = TrialRunner(
        site: site,
        trial: trial,
        groups: plan.groups,
        targets: own,
        budget: options.budget,
        earlierSteps: report.steps
      )
      awaitCalm(before: trial)
      try checkHosts(for: [trial])
      // Before every trial, since an agent that the last one has restarted does not know that faults are on purpose.
      let unmarked: [String] = site.mark(trial.groups + trial.others, for: trial.deadline + .seconds(15))
        .filter { named.insert($0).inserted }
      if !unmarked.isEmpty {
        console.say(
          "This drill cannot be marked on \(unmarked.joined(separator: ", ")), where its faults count as real."
        )
      }
      let (steps, readings) = try runner.run(
        confirm: { () throws(RolloutError) in try confirm(trial, planner) },
        announce: { (title: String) in
          number += 1
          console.say("[\(number)/\(plan.trials.count * 2)] \(title)")
        }
      )
      report.steps += steps
      report.totalOutage = tally.add(readings, sawReturn: steps.last?.failure?.cause != .host)
      report.failure = report.steps.compactMap(\.failure).first
      if runner.isClientLost {
        report.notMeasured.append("the outage of \(quoted(trial.description)), which only another host can measure")
      }
    }
  }

  /// A drain is awaited between trials, since the client's own idle connections would prolong it within one.
  private func awaitCalm(before trial: Trial) {
    let drain: Duration? = site.reachableView.drainTime
    if let drain { console.say("Waiting up to \(drain.readable) for connections to drain.") }
    _ = waitUntilEmpty(atMost: options.timeout + (drain ?? .zero)) {
      let view: ClusterView = site.reachableView
      guard view.drainTime == nil else { return ["draining"] }
      return view.problems(among: site.nodes) + view.failingProbes(of: trial.groups + trial.others)
    }
  }

  /// The cluster may have changed during the question, or during an earlier trial.
  private func confirm(_ trial: Trial, _ first: DrillPlanner) throws(RolloutError) -> ClusterView {
    let view: ClusterView = try site.view(of: site.nodes)
    let planner = DrillPlanner(
      settings: site.settings,
      view: view,
      sessionAddresses: first.sessionAddresses,
      options: options,
      localNode: site.localNode
    )
    let isReloaded: Bool = view.nodes.contains { $0.value.fingerprint != first.view.nodes[$0.key]?.fingerprint }
    let plan: DrillPlan = try planner.plan()
    guard plan.trials.contains(where: trial.hasSameEffect), plan.missing.isEmpty, !isReloaded, view.drainTime == nil
    else {
      throw RolloutError(
        .failed,
        "the cluster has changed since the plan was made",
        details: view.changes(since: first.view)
      )
    }
    return view
  }

  private func checkHosts(for trials: [Trial]) throws(RolloutError) {
    var obstacles: [String] = []
    for node in site.servers {
      let host: any DrillHost = try site.host(node)
      var found: [String] = try host.remains()
      for fault in trials.filter({ $0.master == node }).compactMap(\.fault) {
        if let obstacle = try host.service(fault.service).obstacle(to: fault) { found.append(obstacle) }
        if fault == .loss, try !host.has(program: "nft") {
          found.append("the fault `loss` needs `nft`; install nftables")
        }
      }
      obstacles += found.uniqued().map { "\(node): \($0)" }
    }
    guard obstacles.isEmpty else { throw RolloutError(.failed, "the drill is not safe", details: obstacles) }
  }

  private func leftovers(of plan: DrillPlan, since found: ClusterView, isPatient: Bool) -> [String] {
    waitUntilEmpty(atMost: isPatient ? options.timeout : .seconds(3)) {
      var (lines, reached): ([String], [String]) = ([], [])
      for node in site.nodes {
        do throws(RolloutError) {
          let host: any DrillHost = try site.host(node)
          lines += try host.remains().map { "\(node): \($0)" }
          for name in plan.trials.filter({ $0.master == node }).compactMap(\.fault?.service).uniqued() {
            if try !host.service(name).isActive {
              lines.append("\(node): \(name) is stopped; run `systemctl start \(name)`")
            }
          }
          reached.append(node)
        } catch {
          lines.append(
            "\(node): unknown, since the connection is lost; it undoes its step by itself, so see `baton status` there"
          )
        }
      }
      let view: ClusterView = site.reachableView
      return lines + (reached.isEmpty ? [] : view.changes(since: found)) + view.problems(among: reached)
    }
  }

  private func waitUntilEmpty(atMost limit: Duration, _ look: () -> [String]) -> [String] {
    let began: Duration = console.now
    var lines: [String] = look()
    while !lines.isEmpty, console.now - began < limit {
      console.sleep(.milliseconds(500))
      lines = look()
    }
    return lines
  }
}

extension DrillRun {
  package init(_ shells: [NodeShell], options: DrillOptions, console: any Console) {
    var (hosts, settings): ([String: any DrillHost], [String: ClusterSettings]) = ([:], [:])
    for shell in shells { (hosts[shell.node], settings[shell.node]) = (SystemdHost(shell: shell), shell.settings) }
    let own: [IPAddress] = InterfaceAddress.all().map(\.address)
    let local: String? = shells.first { $0.settings.node.boundAddresses.contains(where: own.contains) }?.node
    var site = DrillSite(hosts: hosts, settings: settings, client: NetworkClient(), console: console, localNode: local)
    site.sessionAddresses = Set(shells.flatMap(\.sessionAddresses))
    if let login = LoginSession.current { site.sessionAddresses.formUnion([login.address, login.clientAddress]) }
    self.init(site: site, options: options)
  }
}
