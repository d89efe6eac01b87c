// `baton apply` from its start to its end: survey, plan, check on every host, steps, and the way back if one fails.

import Base
import ConfigFile
import Control
import Settings

/// Brings a configuration into force on all its nodes.
package struct ApplyRun {
  private let target: ClusterFile
  private let localKey: StoredKeys?
  private let console: any Console
  private let options: RolloutOptions
  private let fleet: Fleet

  static let runAgain: String = "the cluster is safe as it is; run the same command again to finish"

  /// - Parameter readKey: The bytes of a key file on this machine, for a cluster that does not run yet.
  package init(_ target: ClusterFile, options: RolloutOptions, console: any Console, readKey: (String) -> [UInt8]?) {
    (self.target, self.options, self.console) = (target, options.allowing(target), console)
    localKey = readKey(target.configuration.keyFile).map { StoredKeys(HostFile(bytes: $0, changed: .now)) }
    fleet = Fleet(console, options)
  }

  /// - Parameter isSourceUnchanged: Whether the operator's file still is the target. Another run may have replaced it
  ///   meanwhile.
  package func run(isSourceUnchanged: () -> Bool = { true }) throws(RolloutError) {
    let cluster: ClusterState = try survey()
    guard isSourceUnchanged() else {
      throw RolloutError(.failed, "the file has changed since this run began", hint: "look at it, and run this again")
    }
    try SafetyRules(cluster: cluster, target: target).checkQuorum()
    let rounds: [Round] = try ApplyPlanner.plan(cluster, to: target, localKey: localKey)
    let runner = StepRunner(fleet: fleet, console: console, options: options, before: cluster)
    let hasSteps: Bool = rounds.contains { !$0.steps.isEmpty }
    if hasSteps {
      PlanText(cluster: cluster, rounds: rounds).lines(to: target, lost: fleet.lost).forEach(console.say)
      let preflight = Preflight(fleet: fleet, console: console, cluster: cluster, target: target)
      try preflight.check(rounds, isForced: options.isForced)
      guard try Precautions(runner: runner, rounds: rounds).mayBegin("Apply?") else { return }
      try carryOut(rounds, runner)
    } else if !options.isDryRun {
      try AccessGuard(runner).adopt()
      try record(cluster)
    }
    guard let last = rounds.last else { return }
    do throws(RolloutError) {
      try runner.settle(last, RoundVerification(round: last, before: nil).shortfall)
    } catch {
      throw error.with(hint: "the configuration is in force; `baton diagnose` there looks for the cause")
    }
    let start: String = hasSteps ? "The" : "Nothing to do: the"
    console.say("\(start) configuration is in force on \(listed(last.members)).")
    let skipped: Set<String> = options.skipped.intersection(target.names)
    if !skipped.isEmpty { console.say("Run this again for \(listed(skipped)).") }
  }

  private func survey() throws(RolloutError) -> ClusterState {
    do throws(RolloutError) {
      return try fleet.open(target)
    } catch {
      guard error.kind == .unreachable else { throw error }
      let hint: String = "nothing was changed; --skip NODE goes on without a host that is down"
      throw error.with(hint: [hint, error.hint].compactMap(\.self).joined(separator: "; "))
    }
  }

  // MARK: Before the first change

  /// Saves a copy of the file that each daemon runs. After the first step, the other hosts' files may no longer reveal it.
  private func record(_ cluster: ClusterState) throws(RolloutError) {
    for host in cluster.running {
      guard let bytes = cluster.inForce[host.node]?.bytes(for: host) else { continue }
      if let record = host.record, record.file.bytes == bytes, !host.hasLoaded(record.file) { continue }
      _ = try fleet.host(host.node).write(bytes, to: host.place.recordPath, access: .rootOnly)
    }
  }

  // MARK: Forward and back

  private func carryOut(_ rounds: [Round], _ runner: StepRunner) throws(RolloutError) {
    do throws(RolloutError) {
      try record(runner.before)
      try runner.run(rounds)
      guard let last = rounds.last else { return }
      try runner.settle(last) { RoundVerification(round: last, before: runner.before).shortfall($0, serving: target) }
    } catch {
      guard error.kind == .failed else { throw error.with(hint: Self.runAgain) }
      guard let old = StagePlanner(cluster: runner.before, target: target).origin else {
        throw error.with(hint: error.hint ?? "remove the cause, and run the same command again")
      }
      throw rollBack(to: old, from: runner.before, after: error)
    }
  }

  /// Plans and applies the old file like any other, starting from the hosts' present state.
  ///
  /// - Returns: The failure, with the result of the rollback in its hint.
  private func rollBack(to old: ClusterFile, from before: ClusterState, after failure: RolloutError) -> RolloutError {
    console.say("Failed: \(failure.message)")
    console.say("Putting the old file back:")
    var notes: [String] = ["the old file is back on all hosts"]
    var result: RolloutError = failure
    do throws(RolloutError) {
      for host in before.running {
        // A file that was edited on the host may be the operator's only copy, so it is kept.
        guard let edited = host.disk?.content, edited.shared != before.inForce[host.node]?.shared,
          ClusterFile.goal(of: edited.shared) == target.shared
        else { continue }
        let path: String = host.place.path + ".rejected"
        _ = try fleet.host(host.node).write(target.bytes(for: host), to: path, access: .rootOnly)
        notes.append("yours is kept as \(path) on \(host.node)")
      }
      let cluster: ClusterState = try fleet.survey(for: old)
      let stopped = Set<String>(before.hosts.filter { $0.value.daemon == nil }.keys)
      var rounds: [Round] = try ApplyPlanner.plan(cluster, to: old, leaving: stopped)
      // The host that has failed goes first, if nothing forbids it: a master may still be spared a failover.
      if rounds.count == 1, rounds[0].steps.allSatisfy({ $0.action == .reload }) {
        let order: [String] = before.running.map(\.node).reversed()
        rounds[0].steps.sort { order.firstIndex(of: $0.node) ?? 0 < order.firstIndex(of: $1.node) ?? 0 }
      }
      let runner = StepRunner(fleet: fleet, console: console, options: options, before: cluster, isRollback: true)
      try runner.run(rounds)
      for host in before.running { try runner.restoreHandovers(to: host) }
    } catch {
      result.details += ["the old file could not be put back everywhere: \(error.message)"] + error.details
      notes[0] = "`baton status` shows the hosts that differ; `baton apply` with either file makes them equal"
    }
    return result.with(hint: (notes + [failure.hint].compactMap(\.self)).joined(separator: "; "))
  }
}

extension RolloutOptions {
  /// These options with a timeout that also allows for the file's heartbeat interval and startup delay.
  func allowing(_ file: ClusterFile) -> RolloutOptions {
    var options: RolloutOptions = self
    options.timeout += file.settings.timing.interval * 10 + file.settings.startupDelay
    return options
  }

  /// Asks the operator for confirmation. Returns false in a dry run.
  ///
  /// - Throws: If the operator declines.
  func mayBegin(_ question: String, _ console: any Console) throws(RolloutError) -> Bool {
    guard !isDryRun else {
      console.say("Dry run: nothing was changed.")
      return false
    }
    guard console.confirm(question) else { throw RolloutError(.failed, "nothing was changed") }
    return true
  }
}
