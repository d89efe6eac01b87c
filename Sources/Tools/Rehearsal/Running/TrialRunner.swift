// Carries out the two steps of a trial, while the client measures.

import Base
import Control
import Rollout
import Settings

struct TrialRunner {
  let site: DrillSite
  let trial: Trial
  let groups: [GroupSettings]
  let targets: [ClientTarget]
  let budget: Duration?
  let earlierSteps: [DrillReport.Step]

  /// A lost node reaches no successor until its own VIPs expire, so a client on it does not see what others see.
  var isClientLost: Bool { trial.fault == .loss && trial.master == site.localNode }

  /// Runs the trial. The return step runs even if the first step fails.
  ///
  /// - Returns: The two steps, and the client's readings across both.
  /// - Parameters:
  ///   - confirm: Gives a fresh view, or throws if the trial is no longer safe.
  ///   - announce: Gets the title of each step before it begins.
  func run(confirm: () throws(RolloutError) -> ClusterView, announce: (String) -> Void) throws(RolloutError)
    -> (steps: [DrillReport.Step], readings: [Reading])
  {
    let master: any DrillHost = try site.host(trial.master)
    defer { site.client.stop() }
    site.client.start(targets)
    // A master tells its standbys of new connections once a second.
    site.console.sleep(.milliseconds(1500))
    let before: ClusterView = try confirm()
    if let silent = site.client.readings.first(where: { !$0.isAnswering }) {
      throw RolloutError(.failed, "\(silent.target) has stopped answering before the step \(quoted(trial.description))")
    }
    announce(trial.description)
    let (first, after) = step(isReturn: false, from: before, skipping: targets.map { _ in 0 }) {
      () throws(RolloutError) in
      try master.begin(trial, on: before.nodes[trial.master] ?? NodeView())
    }
    announce(trial.returnTitle)
    // The client goes on asking, since the outage of a failed step lasts into the return.
    let earlier: [Int] = site.client.readings.map(\.attempts.count)
    site.client.openConnections()
    let (second, _) = step(isReturn: true, from: after, skipping: earlier) { () throws(RolloutError) in
      try master.undo()
      _ = site.mark(trial.groups + trial.others, for: trial.returnTime)
    }
    return ([first, second], isClientLost && first.failure == nil ? readings(skipping: earlier) : site.client.readings)
  }

  private func readings(skipping counts: [Int]) -> [Reading] {
    zip(site.client.readings, counts).map { Reading(target: $0.target, attempts: Array($0.attempts.dropFirst($1))) }
  }

  /// - Parameter earlier: For each target, the number of attempts that belong to the step before.
  private func step(
    isReturn: Bool,
    from before: ClusterView,
    skipping earlier: [Int],
    act: () throws(RolloutError) -> Void
  ) -> (DrillReport.Step, ClusterView) {
    var step = DrillReport.Step(
      title: isReturn ? trial.returnTitle : trial.title,
      description: isReturn ? trial.returnTitle : trial.description,
      action: isReturn ? "return" : trial.fault?.word ?? "handover",
      groups: trial.groups,
      began: .now,
      ended: .now
    )
    var judge = StepJudge(trial, isReturn: isReturn, groups: groups, before: before)
    var view: ClusterView = before
    var verdict: StepJudge.Verdict? = nil
    var connections: DrillReport.Connections?
    let began: Duration = site.console.now
    do throws(RolloutError) {
      try act()
      while verdict == nil {
        site.console.sleep(.milliseconds(100))
        let isUndoing: Bool = try isReturn ? !site.host(trial.master).remains().isEmpty : false
        if case .unit(let name) = trial.fault, !isReturn, judge.stoppedAt == nil {
          let service: ServiceFacts = try site.host(trial.master).service(name)
          if !service.isActive, !service.isStopping { judge.stoppedAt = site.console.now - began }
        }
        view = try site.view(of: site.servers)
        // A draining node still has the VIPs, so a client on it reaches the successor only afterwards.
        let drainsHere: Bool = trial.groups.contains { view[site.localNode ?? "", $0]?.drainTime != nil }
        if drainsHere, !isUndoing, connections == nil { connections = site.client.closeConnections() }
        verdict = judge.take(
          view,
          readings(skipping: earlier),
          isPending: isUndoing || drainsHere,
          after: site.console.now - began
        )
      }
    } catch {
      // A hook that has refused the handover is the better explanation.
      view = site.reachableView
      verdict = judge.take(view, [], isPending: true, after: site.console.now - began) ?? .failed(.init(error))
    }
    // After a failure, nothing delays the return.
    if case .failed(let failure) = verdict {
      step.failure = failure
    } else {
      step.connections = connections ?? site.client.closeConnections()
    }
    let isMeasured: Bool = isReturn || !isClientLost || step.failure != nil
    if !isMeasured { step.connections = DrillReport.Connections() }
    record(
      judge,
      isMeasured ? readings(skipping: earlier) : [],
      in: &step,
      beforeFault: isReturn || trial.fault == nil ? nil : before
    )
    site.console.say("  " + step.summary)
    return (step, view)
  }

  private func record(
    _ judge: StepJudge,
    _ readings: [Reading],
    in step: inout DrillReport.Step,
    beforeFault before: ClusterView?
  ) {
    step.ended = .now
    step.measurements = readings.map {
      DrillReport.Measurement(
        group: $0.target.group,
        kind: $0.target.method,
        address: "\($0.target.address)",
        port: $0.target.port,
        outageMilliseconds: $0.outage.roundedMilliseconds,
        recovered: $0.isAnswering
      )
    }
    step.outageMilliseconds = step.measurements.map(\.outageMilliseconds).max() ?? 0
    step.successors = judge.successors
    step.hooks = judge.hooks
    step.twoHoldersMilliseconds = judge.twoHolders.roundedMilliseconds
    let states: [NodeView.Group] = trial.groups.compactMap { before?[trial.master, $0] }
    step.forecastSuccessors = states.compactMap(\.standbys.first).uniqued()
    step.forecastMilliseconds = before.flatMap(forecast)?.roundedMilliseconds
    guard step.failure == nil, let budget else { return }
    let isSilent: Bool = trial.fault == .loss || trial.fault == .stall
    step.failure = judge.excess(
      over: budget,
      readings,
      detection: isSilent ? states.compactMap(\.detectionTime).max() : nil
    )
  }

  /// Only a power failure is forecast, and only as a client on another host sees it. The time that routers or a cloud
  /// take to follow is unknown.
  private func forecast(from view: ClusterView) -> Duration? {
    let isOnLink: Bool = groups.allSatisfy { !trial.groups.contains($0.name) || $0.delivery.link != nil }
    guard trial.fault == .loss, trial.master != site.localNode, isOnLink else { return nil }
    let times: [Duration] = trial.groups.compactMap { (group: String) -> Duration? in
      view.forecast(of: group, on: trial.master) { (node: String) -> Duration in
        let handover: DrillReport.Step? = earlierSteps.first { $0.groups == [group] && $0.successors == [node] }
        return .milliseconds(handover?.outageMilliseconds ?? 0)
      }
    }
    return times.count == trial.groups.count ? times.max() : nil
  }
}

extension DrillReport.Failure {
  init(_ error: RolloutError) {
    self.init(cause: .host, message: ([error.message] + error.details).joined(separator: "; "))
  }
}
