// The bounds that `baton check` prints are true: in a calm cluster, another host answers in time when a master fails, and
// nobody is without an answer for longer than is said.
//
// | What fails     | Another host answers within             | and meanwhile nobody does for at most  |
// |----------------|-----------------------------------------|----------------------------------------|
// | power, or the agent hangs | the printed outage           | as long                                |
// | the agent is killed | the move and `before-promote`: its guardian reports it at once | as long         |
// | the agent is stopped | both hooks, while it serves, and the move                | the move        |
// | the service    | the printed verdict and a handover      | the move                               |
//
// The move is what the report calls the milliseconds that it takes. In a handover it may take a repetition more, since a heartbeat
// that a later one overtakes counts for nothing; that comes after two round trips, which two clocks at different rates measure
// wrong by as much as they part within an interval. Where the report says that a failing probe moves nothing, nothing moves.
//
// Where an arbiter outside of the cluster decides, its answer comes on top; and when it had the dead host's word, as much as that lives.
//
// A cluster is calm when no command has touched it for 150 intervals, so that nothing lost before counts any more, no
// host has refused a handover for ten seconds or a promotion or an address for five minutes, and all that would decide
// otherwise is healthy: the network, the clocks, the kernels, hooks, services, and every agent that runs.

import Base
import ConfigFile
import Election
import Settings

/// Watches what a failure costs.
final class OutageCheck {
  /// A failure whose cost is being measured.
  struct Trial {
    let group: Int
    let host: Int
    let since: Int64
    let failure: String
    /// Whether the group has to move, and else to stay.
    let moves: Bool
    /// How long nobody may answer.
    let bound: Duration
    var longest: Duration = .zero
    var silentSince: Int64?
    /// Whether another host has answered since, or this one has resumed. The group may have moved again by now.
    var hasMoved = false
  }

  private var trials: [Int: Trial] = [:]
  private var count = 0
  /// When anything was last done to the world.
  private var disturbedAt: Int64 = 0
  /// When each host's hook last refused a promotion, or its kernel anything: it is not asked again for up to 5 minutes.
  private var refusedAt: [Int64]

  /// When a handover last failed: the host that declined is not asked again for ten seconds.
  private var handoverFailedAt: Int64 = .min / 2

  init(hosts: Int) { refusedAt = Array(repeating: .min / 2, count: hosts) }

  func handoverFailed(_ world: World) { handoverFailedAt = world.now }

  /// Whether a host's kernel or hook has ever refused anything.
  func hasRefused(_ host: Int) -> Bool { refusedAt[host] > 0 }

  func refused(_ host: Int, _ world: World) { refusedAt[host] = world.now }

  func answering(_ hosts: [Int], _ group: Int, _ world: World) {
    for (number, trial) in trials where trial.group == group {
      if hosts.contains(where: { $0 != trial.host }) { trials[number]?.hasMoved = true }
      if hosts.isEmpty {
        trials[number]?.silentSince = world.now
      } else if let since = trial.silentSince {
        trials[number]?.longest = max(trial.longest, .nanoseconds(world.now - since))
        trials[number]?.silentSince = nil
        trials[number]?.hasMoved = true
      }
    }
  }

  // MARK: Failures

  /// A command is about to run: whatever was being measured is measured no more.
  func willApply(_ command: Command, _ world: World) {
    let calmSince = disturbedAt
    let isFirst = disturbedAt != world.now
    (disturbedAt, trials) = (world.now, [:])
    let calm = max(world.plan.interval * 150, .seconds(1))
    guard isFirst, calmSince + calm.nanoseconds <= world.now, world.network.isFair,
      handoverFailedAt + 10_100_000_000 <= world.now, let host = command.host
    else {
      return
    }
    for group in 0..<world.plan.groups where world.answering(group: group) == [host] {
      guard isCalm(group, on: host, since: world.now - calm.nanoseconds, world) else { continue }
      measure(command, host, group, world)
    }
  }

  private func measure(_ command: Command, _ host: Int, _ group: Int, _ world: World) {
    guard let configuration = try? world.plan.configuration(of: host) else { return }
    let report = ConfigurationReport(configuration)
    guard report.groups.indices.contains(group) else { return }
    let asking = (world.plan.hasHooks ? Plan.hookTimeout : .zero) + answerTime(world)
    let promise = world.arbiter.hasHolder(of: Plan.groupName(group)) ? world.plan.longestPromise : .zero
    // A host that is still there answers the first pings, so one more is waited for.
    let ping: Duration = world.plan.pingsVIP && command != .powerOff(host) ? Timing.pingTimeout : .zero
    let printed: Duration =
      report.groups[group].outage.upperBound + world.checks.wire.patience(in: world.now...world.now, world)
    switch command {
    case .powerOff, .pause(_, nil):
      let outage = printed + answerTime(world) + promise + ping
      begin(group, host, command, within: outage, world)
    case .crash where world.hosts[host].guardian?.isStopped == false:
      // An agent that is back before `before-promote` has ended goes first, and runs its own.
      let rank: Duration = world.plan.hasHooks ? world.timing.rankDelay : .zero
      begin(group, host, command, within: asking + rank + quorumLeaseWait(after: host, world), world)
    case .crash:
      let outage = printed + answerTime(world) + promise + ping
      begin(group, host, command, within: outage, world)
    case .stop:
      begin(group, host, command, within: asking * 2, silentFor: answerTime(world), world)
    case .probe(_, group: group, let name, .ill, by: nil):
      guard let probe = report.groups[group].probes.first(where: { $0.specification.name == name }),
        let effect = probe.effect
      else { return }
      var verdict = probe.errorVerdict + (probe.askers?.delay ?? .zero)
      // A failure just after a hook has a grace. Docs/Design/Election.md#a-hook-that-restarts-the-service
      let lastHook: Int64? = world.judge.hooks.filter { $0.host == host }.map(\.time.upperBound).max()
      if let lastHook, world.now <= lastHook + Plan.hookGrace.nanoseconds {
        verdict += world.hookGrace(of: group, on: host)
      }
      // Successor and master probe afresh, and the question or the answer may be overtaken and repeated.
      if case .weight = probe.specification.consequence { verdict += World.freshProbeTime * 2 + .milliseconds(21) }
      switch effect {
      case .moves(from: Plan.names[host], _):
        begin(group, host, command, within: verdict + asking * 2, silentFor: answerTime(world), world)
      case .stays(on: Plan.names[host], _):
        begin(group, host, command, moves: false, within: verdict + asking * 2, silentFor: .zero, world)
      default: return
      }
    default: return
    }
  }

  /// How long it takes the arbiter to change its mind: somebody else may have changed an entry meanwhile.
  private func answerTime(_ world: World) -> Duration {
    world.plan.arbiterLoss == nil ? .zero : Arbiter.usualDelay.upperBound * 3
  }

  /// How long the master of another group may wait until etcd's vote covers its quorum lease. Docs/Design/Quorum.md#etcd
  private func quorumLeaseWait(after host: Int, _ world: World) -> Duration {
    let masters: [Int] = (0..<world.plan.groups).flatMap(world.answering(group:))
    guard world.plan.arbiterLoss != nil, masters.contains(where: { $0 != host }) else { return .zero }
    let lease: Duration = world.timing.lease + world.checks.wire.patience(in: world.now...world.now, world)
    return max(lease - world.plan.arbiterLease.scaled(by: 0.75 - Timing.drift), .zero)
  }

  private func begin(
    _ group: Int,
    _ host: Int,
    _ failure: Command,
    moves: Bool = true,
    within span: Duration,
    silentFor silence: Duration? = nil,
    _ world: World
  ) {
    // The move itself, the turn of a challenge, a timer that is a little late, and clocks that differ by 1 %.
    var move = world.timing.challengeSpacing + .milliseconds(3)
    if silence != nil {
      move += max(
        .milliseconds(5),
        min((world.plan.interval.scaled(by: Timing.drift) + .microseconds(300)) * 2, .milliseconds(100))
      )
      // So may the voters' answers, which are asked for again after this.
      if world.plan.hasQuorum { move += .milliseconds(10) }
    }
    let bound = (silence ?? span).scaled(by: 1 + Timing.drift) + move
    count += 1
    trials[count] = Trial(
      group: group,
      host: host,
      since: world.now,
      failure: "\(failure)",
      moves: moves,
      bound: bound
    )
    world.schedule(.due(.outage(trial: count)), in: span.scaled(by: 1 + Timing.drift) + move)
  }

  func due(_ number: Int, _ world: World) {
    guard let trial = trials.removeValue(forKey: number) else { return }
    let answering = world.answering(group: trial.group)
    let name = Plan.groupName(trial.group)
    let span = Duration.nanoseconds(world.now - trial.since).readable
    let outage = max(trial.longest, trial.silentSince.map { .nanoseconds(world.now - $0) } ?? .zero)
    if trial.moves, !trial.hasMoved {
      world.violate("Outage", "no other host answers for \(name) \(span) after: \(trial.failure)")
    } else if !trial.moves, answering != [trial.host] {
      world.violate(
        "Outage",
        "\(Plan.names[trial.host]) does not answer for \(name) any more \(span) after: \(trial.failure)"
      )
    } else if outage > trial.bound {
      world.violate(
        "Outage",
        "nobody answered for \(name) for \(outage.readable), more than \(trial.bound.readable), after: \(trial.failure)"
      )
    }
  }

  // MARK: Calm

  /// Whether the bounds apply: every host is healthy or long dead, and another one can take over. An agent that is
  /// stopping cannot, although its drain may keep it alive for long.
  private func isCalm(_ group: Int, on master: Int, since: Int64, _ world: World) -> Bool {
    let living = world.hosts.filter { $0.agent != nil && $0.isPowered }
    let hasSuccessor: Bool = living.contains { $0.index != master && $0.agent?.node.isLeaving == false }
    return hasSuccessor && world.plan.strangers.isEmpty && world.arbiter.isHealthy(at: world.now)
      && !world.plan.isAnycast && world.plan.manual.isEmpty && world.routers.speakers.allSatisfy(\.refusing.isEmpty)
      && living.allSatisfy { host in
        guard let agent = host.agent, agent.isRunning, !host.isAsleep, host.lastUnattended <= since,
          host.linksDown.isEmpty, host.traps.isEmpty, host.isPrompt,
          host.kernel.isGood, host.plan == world.plan, !host.maintenance.isOn,
          refusedAt[host.index] < world.now - 310_000_000_000
        else { return false }
        if world.plan.hasHooks, !host.hooks.isQuick { return false }
        return !world.plan.hasProbes || host.services[group].allSatisfy { $0.state == .well && $0.seen.isEmpty }
      }
  }
}

extension Kernel {
  /// Whether it does what it is asked, and soon.
  fileprivate var isGood: Bool {
    refusedAdditions == 0 && refusedRemovals == 0 && lostAnswers == 0 && delay.upperBound <= .milliseconds(1)
      && refusedGates == 0 && lostGateAnswers == 0 && gateDelay <= .milliseconds(1)
  }
}
