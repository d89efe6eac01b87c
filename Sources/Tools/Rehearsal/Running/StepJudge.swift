// Follows one step through the nodes' views and the client's readings, and says when it is over and why it failed.

import Base
import Control
import Settings

struct StepJudge {
  typealias Failure = DrillReport.Failure

  enum Verdict: Equatable {
    case passed
    case failed(Failure)
  }

  private let trial: Trial
  private let isReturn: Bool
  private let groups: [GroupSettings]
  private let before: ClusterView
  private var view: ClusterView
  private var elapsed: Duration = .zero
  private var movedAt: Duration?
  private var answeringSince: Duration?
  private var isNoticed: Bool = false
  /// When the service of a `unit` fault was first seen stopped.
  var stoppedAt: Duration?
  private(set) var twoHolders: Duration = .zero

  /// Longer than the client waits for an answer, so that every loss is known by then.
  static let calm: Duration = .milliseconds(1200)

  init(_ trial: Trial, isReturn: Bool, groups: [GroupSettings], before: ClusterView) {
    (self.trial, self.isReturn, self.groups, self.before, view) = (trial, isReturn, groups, before, before)
  }

  /// Nil while the step goes on.
  ///
  /// - Parameter isPending: Whether the master is still at work on the return, or the client's own node drains.
  mutating func take(_ next: ClusterView, _ readings: [Reading], isPending: Bool, after time: Duration) -> Verdict? {
    // Nodes are asked one after the other, so a single round may see both ends of a move.
    let doubled: String? = trial.returning.first { (group: String) in
      next.masters(of: group).count {
        view[$0, group]?.isMaster == true && view[$0, group]?.term == next[$0, group]?.term
      } > 1
    }
    if doubled != nil { twoHolders += time - elapsed }
    isNoticed =
      isNoticed
      || trial.groups.contains { (group: String) in
        next[trial.master, group].map { $0.hasFailedAttempt || !$0.failingProbes.isEmpty || !$0.isMaster } ?? true
      }
    // The view was taken after the previous round, so that round's time counts.
    let isUnwatched: Bool = !isNoticed && stoppedAt.map { elapsed - $0 > trial.noticeTime } == true
    let isSteady: Bool = trial.returning.allSatisfy { view.masters(of: $0) == next.masters(of: $0) }
    (view, elapsed) = (next, time)
    movedAt = hasMoved && isSteady && !isPending ? movedAt ?? time : nil
    let silent: Reading? = readings.first { !$0.isAnswering }
    answeringSince = movedAt != nil && silent == nil ? answeringSince ?? time : nil
    // A return is the remedy for a failure, so it is awaited until the master gives up.
    if !isReturn, let failure = definiteFailure { return .failed(failure) }
    let isAway: Bool = trial.returning.contains { view.masters(of: $0) != [trial.master] }
    if isReturn, !isPending, isAway, let failure = definiteFailure, failure.cause == .hook { return .failed(failure) }
    if isUnwatched { return .failed(noMove) }
    if let answeringSince, time - answeringSince >= Self.calm { return definiteFailure.map(Verdict.failed) ?? .passed }
    if let movedAt, let silent, time - movedAt > trial.followTime { return .failed(cause(of: silent, among: readings)) }
    let limit: Duration = isReturn ? trial.returnTime : trial.moveTime
    return movedAt == nil && time > limit ? .failed(definiteFailure ?? noMove) : nil
  }

  private var hasMoved: Bool {
    let isSettled: Bool = trial.returning.allSatisfy { (group: String) in
      view.masters(of: group).count == 1 && !view.nodes.values.contains { $0.groups[group]?.isBusy == true }
    }
    guard isSettled else { return false }
    let isHome = { (group: String) -> Bool in view.masters(of: group) == [trial.master] }
    if isReturn { return trial.returning.allSatisfy(isHome) }
    switch trial.action {
    case .handover(let standby): return trial.groups.allSatisfy { view.masters(of: $0) == [standby] }
    case .fault(.stop), .fault(.loss): return !trial.returning.contains(where: isHome)
    // Only the groups that probe this service move.
    case .fault(.unit): return !trial.groups.allSatisfy(isHome)
    case .fault(.kill), .fault(.stall):
      return view.nodes[trial.master].map { $0.agent != before.nodes[trial.master]?.agent } == true
        && !successors.isEmpty
    }
  }

  /// The nodes that have taken a group, also if they have given it back since.
  var successors: [String] {
    view.nodes.keys.sorted().filter { (node: String) in
      trial.groups.contains { (group: String) in
        guard let now = view[node, group] else { return false }
        guard !isReturn else { return now.isMaster }
        guard node != trial.master, let old = before[node, group] else { return false }
        // `since` is converted from another clock for each report, so it jitters.
        let hasServed: Bool = now.since - old.since > .milliseconds(100) && now.term > old.term
        return now.isMaster || trial.fault?.healsItself == true && hasServed
      }
    }
  }

  var hooks: [DrillReport.HookRun] {
    var runs: [DrillReport.HookRun] = []
    for node in view.nodes.keys.sorted() {
      for group in trial.groups + trial.others {
        for hook in view[node, group]?.hooks ?? [] {
          guard let run = hook.last, before.nodes[node].map({ run.time >= $0.time }) ?? true else { continue }
          runs.append(
            .init(
              node: node,
              group: group,
              name: hook.name,
              succeeded: run.succeeded,
              result: run.result,
              tookMilliseconds: run.tookMilliseconds
            )
          )
        }
      }
    }
    return runs
  }

  // MARK: Causes

  private var definiteFailure: Failure? {
    if twoHolders > .zero {
      return Failure(
        cause: .twoHolders,
        message: "two nodes were master at once; a firewall probably drops their heartbeats"
      )
    }
    return hooks.first { !$0.succeeded }.map {
      Failure(cause: .hook, message: "the \($0.name) hook of \($0.group) failed on \($0.node): \($0.result)")
    }
  }

  private var noMove: Failure {
    var reasons: [String] = view.nodes.values.flatMap(\.problems).sorted().uniqued()
    if case .unit(let name) = trial.fault, !isReturn {
      guard isNoticed || stoppedAt == nil else {
        return Failure(
          cause: .noMove,
          message: "no probe has noticed that \(name) is stopped, so it is started again; add a probe for it"
        )
      }
      reasons.append(isNoticed ? "a probe fails, but its `weight` may be too small" : "\(name) is still stopping")
    }
    let start: String = "the move of \(abridged(trial.groups, to: 3)) has not finished after \(elapsed.readable)"
    return Failure(cause: .noMove, message: ([start] + reasons.prefix(4)).joined(separator: "; "))
  }

  private func cause(of reading: Reading, among readings: [Reading]) -> Failure {
    let target: ClientTarget = reading.target
    let node: String = view.masters(of: target.group).first ?? trial.master
    let answering: [Reading] = readings.filter { $0.target.address == target.address && $0.isAnswering }
    let failure = { (cause: Failure.Cause, text: String) -> Failure in
      let advice: String = target.listener == nil ? "" : ". If clients do not use that port, name theirs with --port"
      return Failure(cause: cause, message: "\(node) is master of \(target.group), but \(target) \(text)\(advice)")
    }
    if case .status(let status) = reading.latest {
      return failure(.service, "answers with status \(status); see the service's log there")
    }
    if answering.contains(where: { $0.target.port == target.port }) {
      return failure(.service, "connects and gets no response; see the service's log there")
    }
    if reading.latest == .refused {
      return failure(
        .service,
        "is refused: the service there does not listen on the VIP, or a firewall rejects the port"
      )
    }
    if let other = answering.first {
      return failure(.firewall, "gets no answer, while \(other.target) does: the firewall of \(node) probably drops it")
    }
    guard groups.first(where: { $0.name == target.group })?.delivery.link != nil else {
      return failure(.routing, "gets no answer: the routers, the cloud or the load balancer have probably not followed")
    }
    return failure(
      .announcement,
      "gets no answer: a switch, a router or this client probably ignores the announcement (gratuitous ARP or neighbour "
        + "advertisement), which `virtual-mac` avoids; or the firewall of \(node) drops all traffic to the VIP"
    )
  }

  /// Nil if the outage is within the budget.
  func excess(over budget: Duration, _ readings: [Reading], detection: Duration?) -> Failure? {
    guard let worst = readings.max(by: { $0.outage < $1.outage }), worst.outage > budget else { return nil }
    let half: Duration = worst.outage / 2
    let reason: String
    if let hook = hooks.first(where: { .milliseconds($0.tookMilliseconds) > half }) {
      reason = "the \(hook.name) hook on \(hook.node) took \(hook.tookMilliseconds) ms"
    } else if case .unit = trial.fault, !isReturn {
      reason = "the probes' `interval` and `fall` decide how soon the stop is noticed"
    } else if readings.contains(where: { $0.target.kind == .ping && $0.outage < half }) {
      reason = "pings returned sooner, so the service was probably not ready"
    } else if let detection, detection > half {
      reason = "detecting the failure takes up to \(detection.readable), which follows from the heartbeat timeout"
    } else {
      reason = "a host was busy, or the network was slow to follow the announcement"
    }
    let message: String =
      "\(worst.target) was out for \(worst.outage.readable), over the budget of \(budget.readable): \(reason)"
    return Failure(cause: .budget, message: message)
  }
}
