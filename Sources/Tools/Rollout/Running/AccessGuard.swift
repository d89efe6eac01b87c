// Keeps a step from locking the operator out, as `netplan try` does: the host is armed to undo the step, and disarmed
// once all connections have survived it.

import Base
import Settings

/// The unconfirmed steps of a run.
struct AccessGuard {
  private let fleet: Fleet
  private let console: any Console
  private let session: LoginSession?
  private let before: ClusterState
  private var armed: [Step] = []

  /// Routes, rules and hooks follow a load or a promotion by a moment.
  private static let settlingTime: Duration = .milliseconds(300)
  private static let timeout: Duration = .seconds(10)

  init(_ runner: StepRunner) {
    (fleet, console, session, before) = (runner.fleet, runner.console, runner.options.session, runner.before)
  }

  /// Confirms the steps of an interrupted run, since this one has reached the hosts and builds on their state.
  func adopt() throws(RolloutError) {
    for node in before.hosts.keys.sorted() { try fleet.host(node).disarmUndo() }
  }

  mutating func attempt(_ step: Step, isLast: Bool, _ perform: () throws(RolloutError) -> Void) throws(RolloutError) {
    if let undo = Undo(step, in: before) {
      let answer: HostAnswer = try fleet.host(step.node).arm(undo)
      if answer.isSuccess {
        armed.append(step)
      } else {
        console.say("  \(step.node) cannot undo this step by itself: \(answer.lines.joined(separator: "; "))")
      }
    }
    do throws(RolloutError) {
      do throws(RolloutError) {
        try perform()
      } catch {
        // One node's failure is no reason to stop the others. A changed file stays armed until the rollback replaces it.
        if error.kind == .failed {
          for start in armed where start.action == .start { try fleet.host(start.node).disarmUndo() }
          armed = []
        }
        throw error
      }
      // A new cluster changes its hosts' networks only once it has elected masters.
      if !armed.isEmpty, isLast || !before.running.isEmpty { try confirm() }
    } catch {
      var failure: RolloutError = error
      failure.details += armed.map {
        "\($0.node) undoes its unconfirmed \($0.action.rawValue) within about a minute, if that is safe; "
          + "see `journalctl -u 'baton-undo-*'` there"
      }
      throw failure
    }
  }

  /// A node that has just started changes its host's network only when it takes its groups.
  private func awaitElections(after step: Step) throws(RolloutError) {
    guard step.action != .reload, let settings = step.file?.settings else { return }
    let (host, began): (any RemoteHost, Duration) = (try fleet.host(step.node), console.now)
    while console.now - began < Self.timeout, let daemon = try host.daemon(at: step.host.place) {
      let isPending: Bool = settings.groups.contains { (group: GroupSettings) -> Bool in
        guard let state = daemon.groups[group.name], state.master != step.node else { return false }
        let preempts: Bool =
          group.preempt && group.preemptDelay < Self.timeout && !group.awaitsConnectionSync && !state.hasManualHandover
        return state.master == nil || preempts && group.ranking(of: settings.nodes).first?.node == step.node
      }
      guard isPending else { return }
      console.sleep(Self.settlingTime)
    }
  }

  private mutating func confirm() throws(RolloutError) {
    if let step = armed.first { try awaitElections(after: step) }
    console.sleep(Self.settlingTime)
    // A step on this machine can cut the connection to any host.
    for node in before.hosts.keys.sorted() { _ = try fleet.host(node).hostName() }
    if let session {
      // The line is also the traffic that the operator's machine must acknowledge.
      console.say("  checking that your ssh session still works")
      guard session.acknowledges(within: Self.timeout) else {
        throw RolloutError(
          .failed,
          "the step on \(listed(armed.map(\.node))) has cut your ssh session to \(session.address)",
          hint: "check the file's VIPs, routes and rules; if they are right, log in by a path that they leave alone"
        )
      }
    }
    while let step = armed.last {
      try fleet.host(step.node).disarmUndo()
      armed.removeLast()
    }
  }
}
