// I5: a handover that fails leaves a host that answers.
//
// The old master answered when it began, and was not about to go: a master that stops or is unhealthy releases in any
// case. When the handover has failed some host must answer, as soon as the old master can have the addresses back: a
// few operations of its kernel and its hooks later, and where heartbeats get lost, once the successor has said that it
// has not taken the group or is dead.
//
// What the network does is no excuse for more, nor is what happens to other hosts. Excused is only what really takes the group
// from the old master, or keeps it from taking it back:
//
// - something was done to it since the handover began (or to its service, shortly before): a stop, a crash, a lost link, a
//   new configuration, another operator; or its timers are late;
// - its kernel refused to add addresses or to open the gate, or its hook a promotion; but not that a removal was refused;
// - another host was master meanwhile: what becomes of it then is no matter of this handover;
// - the arbiter, whose vote it may need, is in trouble or has just been;
// - the next handover has begun, and is judged by itself;
// - a majority is needed only now, since the last of the nodes has just come, and too many of them have just begun to have a vote.

import Base
import Election
import Settings

/// Watches what becomes of groups whose handover has failed.
final class HandoverCheck {
  /// A handover that was begun.
  private struct Attempt {
    let since: Int64
    /// Whether the old master answered, and was not about to go.
    let isServed: Bool
  }

  private var attempts: [GroupOnHost: Attempt] = [:]
  /// From whom each successor has a group, and since when.
  private var givers: [GroupOnHost: (giver: Int, at: Int64)] = [:]
  /// The masters according to their events, and when each former master stepped down.
  private var masters: [GroupOnHost: Int64] = [:]
  /// When anything was last done to each host, and when its kernel or its hook last refused what a master needs.
  private var touchedAt: [Int64]
  private var refusedAt: [Int64]
  /// When the network last began or ended to lose heartbeats.
  private var networkChangedAt: Int64 = .min / 2

  init(hosts: Int) {
    touchedAt = Array(repeating: .min / 2, count: hosts)
    refusedAt = touchedAt
  }

  func willApply(_ command: Command, _ world: World) {
    switch command {
    case .cut, .block, .port, .heal, .weather, .link, .calm: networkChangedAt = world.now
    default: break
    }
    switch command {
    case .handover, .attack, .upgrade, .cut, .block, .heal, .weather: break
    default:
      for host in world.hosts.indices where command.host == nil || command.host == host { touchedAt[host] = world.now }
    }
  }

  func refused(_ host: Int, _ world: World) { refusedAt[host] = world.now }

  // MARK: What agents note

  func noted(_ event: Event, _ host: Int, _ world: World) {
    switch event {
    case .group(_, .promotionRefused): refused(host, world)
    case .group(let name, .transition(let from, let to, _, let reason)):
      guard let group = world.plan.position(of: name) else { return }
      // Without a majority nobody may have it.
      if case .noMajority = reason { refused(host, world) }
      if to == .master { masters[GroupOnHost(host: host, group: group)] = .max }
      if from == .master { masters[GroupOnHost(host: host, group: group)] = world.now }
      if case .handedOverBy(let node, _, _) = reason, let giver = Plan.names.firstIndex(of: node) {
        givers[GroupOnHost(host: host, group: group)] = (giver, world.now)
      } else if case .ineligible(.addressFailure) = reason, from == .master {
        successorRefused(host, group, world)
      }
    case .group(let name, .handoverBegan(_, let cause)):
      guard let group = world.plan.position(of: name) else { return }
      let mayStay = cause != .shutdown && cause != .probe
      let isServed = mayStay && world.answering(group: group).contains(host)
      attempts[GroupOnHost(host: host, group: group)] = Attempt(since: world.now, isServed: isServed)
      // A host that hands the group on must have received it.
      givers[GroupOnHost(host: host, group: group)] = nil
    case .group(let name, .handoverFailed(let to, let cause)):
      world.checks.outages.handoverFailed(world)
      guard let group = world.plan.position(of: name),
        let attempt = attempts[GroupOnHost(host: host, group: group)], attempt.isServed
      else { return }
      failed(group, by: host, attempt, since: attempt.since, "to \(to): \(cause)", world)
    default: break
    }
  }

  /// A successor has just got the group and cannot hold it, since its kernel refuses the addresses. What becomes of it later
  /// is no matter of the handover.
  private func successorRefused(_ host: Int, _ group: Int, _ world: World) {
    guard let (giver, at) = givers.removeValue(forKey: GroupOnHost(host: host, group: group)),
      world.now - at < 1_000_000_000,
      let attempt = attempts[GroupOnHost(host: giver, group: group)], attempt.isServed
    else { return }
    // From now on nobody else is master, and the old one takes over: after a candidacy, if its rank has just changed.
    let handover = "to \(Plan.names[host]): the kernel there refused"
    failed(group, by: giver, attempt, since: world.now + 1, handover, after: Timing.candidacy * 2, world)
  }

  private func failed(
    _ group: Int,
    by host: Int,
    _ attempt: Attempt,
    since: Int64,
    _ handover: String,
    after patience: Duration = .zero,
    _ world: World
  ) {
    let kernel = world.hosts[host].kernel.delay.upperBound
    // Better hosts may be asked first, and their hooks may never answer.
    let hooks = world.plan.hasHooks ? Plan.hookTimeout * (world.hosts.count { !$0.hooks.isQuick } + 1) : .zero
    // Recovery takes longer if a host is late to report its failure, a better host is still in init, a stopped host is
    // not yet declared dead, or a leaving host awaits its successor. After a stall a host seems to have a long round
    // trip.
    let isWhole =
      world.network.isFair
      && world.hosts.allSatisfy { host in
        guard let agent = host.agent, agent.isRunning, !agent.node.isLeaving, !host.isAsleep else { return false }
        return host.linksDown.isEmpty && host.isPrompt && host.kernel.gateDelay == .zero
          && host.wokeAt + world.plan.interval.nanoseconds * 4 < world.now
          && !agent.node.groups.contains { $0.publicState == .initial }
      }
    let arbiter = world.plan.arbiterLoss == nil ? .zero : Arbiter.usualDelay.upperBound * 4
    let promise = Promise.service(group: group, by: host, began: attempt.since, since: since, handover: handover)
    let span = (isWhole ? .milliseconds(10) : asking(world)) + kernel * 4 + hooks + arbiter + patience
    world.schedule(.due(promise), in: span + claimWithoutVotes(besides: host, world))
  }

  /// How long a replaced master with a silent kernel can block a group by its claim. Docs/Design/Election.md#takeover
  private func claimWithoutVotes(besides host: Int, _ world: World) -> Duration {
    var longest: Duration = .zero
    for other in world.hosts.indices where other != host && world.hosts[other].kernel.silentUntil > world.now {
      let state: SimulatedHost = world.hosts[other]
      guard let node = state.agent?.node, let kernel = world.context(of: state)?.kernelTimeout else { continue }
      for group in node.groups where group.needsMajority && group.publicState == .master && !group.needsLease {
        longest = max(longest, kernel + group.settings.rideThrough)
      }
    }
    return longest
  }

  /// How long possible successors are challenged on a lossy network, until they answer or are declared dead.
  private func asking(_ world: World) -> Duration { .seconds(6) + world.plan.interval * 20 }

  /// The agent on a host is gone, and whatever it was.
  func agentGone(_ host: Int, _ world: World) {
    for (place, until) in masters where place.host == host && until == .max { masters[place] = world.now }
  }

  // MARK: Due

  func due(_ group: Int, by host: Int, began: Int64, since: Int64, _ handover: String, _ world: World) {
    // A reload may have taken the group away meanwhile.
    guard group < world.plan.groups, world.answering(group: group).isEmpty,
      !isExcused(group, by: host, began: began, since: since, world)
    else { return }
    // Words are waited for anew when hosts have stopped to speak or to hear; a flood crowds them out until it ends.
    let floodEnds = world.hosts.map(\.floodEnds).max() ?? .min
    let changedAt = max(networkChangedAt, touchedAt.max() ?? .min, min(floodEnds, world.now))
    if changedAt >= since, world.now < changedAt + asking(world).nanoseconds {
      let promise = Promise.service(group: group, by: host, began: began, since: since, handover: handover)
      return world.schedule(.due(promise), in: .nanoseconds(changedAt - world.now) + asking(world))
    }
    world.violate(
      "I5",
      "a handover of \(Plan.groupName(group)) from \(Plan.names[host]) failed (\(handover)), and nobody answers"
    )
  }

  /// Whether enough hosts have a vote to give.
  private func hasMajorityOfVoters(_ world: World) -> Bool {
    world.hosts.count { world.mayVote($0) == true } > world.hosts.count / 2
  }

  private func isExcused(_ group: Int, by host: Int, began: Int64, since: Int64, _ world: World) -> Bool {
    let state = world.hosts[host]
    let margin = Timing(interval: world.intervals.upperBound).detectionTime().nanoseconds * 2
    let verdict = world.plan.hasProbes ? (world.plan.probeInterval * 5).nanoseconds : 0
    let isLate = state.lastUnattended >= began - margin || !state.isPrompt
    let isHealthy = state.services[group].allSatisfy { $0.state == .well && $0.seen.isEmpty }
    let isTroubled =
      !world.arbiter.isHealthy(at: world.now) || world.arbiter.troubledAt + Arbiter.recovery.nanoseconds >= began
    if world.plan.arbiterLoss != nil, isTroubled { return true }
    if world.plan.hasQuorum, !hasMajorityOfVoters(world) { return true }
    return touchedAt[host] >= began - verdict || refusedAt[host] >= began || isLate || !isHealthy
      || attempts[GroupOnHost(host: host, group: group)]?.since != began || state.linksDown.contains("eth0")
      || (world.plan.hasHooks && !state.hooks.isQuick) || world.hosts.contains { $0.clock.ppm.magnitude > 5000 }
      || masters.contains { $0.key.group == group && $0.key.host != host && $0.value >= since }
  }
}
