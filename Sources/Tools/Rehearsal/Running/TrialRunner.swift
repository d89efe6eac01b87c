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

  /// The return follows whatever becomes of the first step.
  ///
  /// - Parameters:
  ///   - confirm: Gives a fresh view, or throws if the trial is no longer safe.
  ///   - announce: Gets the title of each step before it begins.
  func run(confirm: () throws(RolloutError) -> ClusterView, announce: (String) -> Void) throws(RolloutError)
    -> [DrillReport.Step]
  {
    let master: any DrillHost = try site.host(trial.master)
    defer { site.client.stop() }
    site.client.start(targets)
    // A master tells its standbys of new connections once a second.
    site.console.sleep(.milliseconds(1500))
    let before: ClusterView = try confirm()
    if let silent = site.client.readings.first(where: { !$0.isAnswering }) {
      throw RolloutError(.failed, "\(silent.target) has stopped answering before the step \(quoted(trial.title))")
    }
    announce(trial.title)
    let (first, after) = step(isReturn: false, from: before) { () throws(RolloutError) in
      try master.begin(trial, on: before.nodes[trial.master] ?? NodeView())
    }
    announce(trial.returnTitle)
    site.client.start(targets)
    let (second, _) = step(isReturn: true, from: after) { () throws(RolloutError) in
      try master.undo()
      _ = site.mark(trial.groups + trial.others, for: trial.returnTime)
    }
    return [first, second]
  }

  private func step(isReturn: Bool, from before: ClusterView, act: () throws(RolloutError) -> Void) -> (
    DrillReport.Step, ClusterView
  ) {
    var step = DrillReport.Step(
      title: isReturn ? trial.returnTitle : trial.title,
      action: isReturn ? "return" : trial.fault?.word ?? "handover",
      groups: trial.groups,
      began: .now,
      ended: .now
    )
    var judge = StepJudge(trial, isReturn: isReturn, groups: groups, before: before)
    var (view, verdict): (ClusterView, StepJudge.Verdict?) = (before, nil)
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
          site.client.readings,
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
    record(
      judge,
      in: &step,
      forecasts: isReturn || trial.fault == nil ? [] : trial.groups.compactMap { before[trial.master, $0] }
    )
    site.console.say("  " + step.summary)
    return (step, view)
  }

  private func record(_ judge: StepJudge, in step: inout DrillReport.Step, forecasts: [NodeView.Group]) {
    let readings: [Reading] = site.client.readings
    step.ended = .now
    step.measurements = readings.map {
      DrillReport.Measurement(
        group: $0.target.group,
        kind: $0.target.word,
        address: "\($0.target.address)",
        port: $0.target.port,
        outageMilliseconds: $0.outage.roundedMilliseconds,
        recovered: $0.isAnswering
      )
    }
    step.outageMilliseconds = step.measurements.map(\.outageMilliseconds).max() ?? 0
    (step.successors, step.hooks) = (judge.successors, judge.hooks)
    step.twoHoldersMilliseconds = judge.twoHolders.roundedMilliseconds
    // `diagnose` forecasts the time for a master that fails, not for its service.
    let forecast: Duration? = if case .unit = trial.fault { nil } else { forecasts.compactMap(\.forecast).max() }
    step.forecastMilliseconds = forecast?.roundedMilliseconds
    step.forecastSuccessors = forecasts.compactMap(\.standbys.first).uniqued()
    if step.failure == nil, let budget { step.failure = judge.excess(over: budget, readings, forecast: forecast) }
  }
}

extension DrillReport.Failure {
  init(_ error: RolloutError) {
    self.init(cause: .host, message: ([error.message] + error.details).joined(separator: "; "))
  }
}
