// Every change explained by its reason: what a node gives as its reason is compared with what has truly happened, as it is on
// the record of what was said (`WireLog`), and with hosts, kernels and services.
//
// A node may be behind: what it has not read yet, or what is still on its way, it cannot know. So a reason has to be true of
// what had reached the node, not of the moment. That nobody else answers meanwhile is `EventCheck`'s business.

import Base
import Election
import Heartbeats
import Settings

/// Compares reasons with the world.
final class ReasonCheck {
  /// The terms of the releases that each agent has taken in its present incarnation.
  private var taken: [WireLog.PeerKey: UInt64] = [:]
  /// Since when each agent has been a backup.
  private var backupSince: [WireLog.GroupKey: Int64] = [:]

  func begins(_ host: Int) { taken = taken.filter { $0.key.host != host } }

  /// What is wrong with a reason for a change of a group on a host; nil when nothing is.
  func judge(
    _ reason: Reason,
    _ name: String,
    from: GroupState,
    to: GroupState,
    _ term: UInt64,
    _ host: Int,
    _ world: World
  ) {
    let group = Plan.id(of: WireID(name: name))
    defer { backupSince[WireLog.GroupKey(host: host, group: group)] = to == .backup ? world.now : nil }
    let complaint =
      to == .master
      ? complaintOfPromotion(reason, group, term, host, world) : complaint(reason, name, group, from, host, world)
    guard let complaint else { return }
    world.violate("Reason", "\(Plan.names[host]): \(name) goes to \(to) (\(reason)), but \(complaint)")
  }

  // MARK: Promotions

  private func complaintOfPromotion(_ reason: Reason, _ group: WireID, _ term: UInt64, _ host: Int, _ world: World)
    -> String?
  {
    let words = world.checks.wire
    let place = WireLog.GroupKey(host: host, group: group)
    // It waits for nobody, and may have heard of masters that have left since.
    if world.checks.anycast.isInPlay, reason == .joined || reason == .noMaster {
      let hasServer: Bool = world.hosts.indices.contains {
        words.saidMaster[WireLog.GroupKey(host: $0, group: group)] != nil && $0 != host
      }
      return reason == .joined && !hasServer ? "no other host has said that it serves" : nil
    }
    if let unheard = unheard(reason, group, host, world) {
      return "\(Plan.names[unheard]) is heard, knows the group, and has not said how it stands"
    }
    guard let other = reason.node.flatMap({ Plan.names.firstIndex(of: $0) }) else {
      guard reason == .noMaster else { return "that is no reason to take a group" }
      // A master that receives nothing does not count.
      let isAnyDeaf: Bool = world.hosts.contains { $0.port.troubles.contains(.deaf) }
      return words.knowsMaster.contains(place) && !isAnyDeaf ? "it has heard of a master" : nil
    }
    let peerKey = WireLog.PeerKey(host: host, group: group, other: other)
    let back = WireLog.PeerKey(host: other, group: group, other: host)
    let saidMaster = ([group] + origin(of: group, on: host, with: other, world)).lazy
      .compactMap { words.saidMaster[WireLog.GroupKey(host: other, group: $0)] }.first
    let startedAt = world.hosts[host].startedAt
    switch reason {
    case .masterDead(_, let silence, let challenges):
      guard let verdict = words.verdicts[host][other], verdict.silence == silence, verdict.challenges == challenges
      else {
        return "it has come to no such verdict, or to another one since"
      }
      return saidMaster == nil ? "that one never said that it is master" : nil
    case .masterDied:
      guard let obituary = words.obituaries[other], obituary >= startedAt else { return "no guardian has said so" }
      return saidMaster.map { $0.at <= obituary } ?? false ? nil : "that one was no master when it died"
    case .masterRestarted:
      guard let saidMaster, saidMaster.incarnation < world.hosts[other].incarnations else {
        return "it did not since it was master"
      }
      return world.hosts[other].startedAt >= startedAt ? nil : "that was before this agent began"
    case .masterReleased:
      if words.sentShutdownNotice[other].map({ $0 >= startedAt }) ?? false { return nil }
      guard saidMaster != nil, let record = words.believed[peerKey] else { return "it has heard nothing of that one" }
      return record.state == .master ? "what it has heard last is that it still has it" : nil
    case .handedOverBy(_, let cause, _):
      guard let release = words.releases[back], release.cause == cause else { return "that was never said" }
      guard release.term <= term else { return "its term is not the released one, \(release.term)" }
      guard taken[peerKey].map({ $0 < release.term }) ?? true else { return "it has taken that release before" }
      taken[peerKey] = release.term
      return nil
    case .successorFailed:
      guard words.gaveTo.contains(peerKey) else { return "nothing was ever released to that one" }
      guard let record = words.believed[peerKey], record.state == .master, let release = words.releases[peerKey],
        record.term >= release.term, words.verdicts[host][other] == nil
      else { return nil }
      return "it has heard that it is master"
    case .masterDeaf:
      let addresses: [VirtualAddress] = (0..<world.plan.groups).flatMap(world.addresses(of:))
      let isCutOff: Bool = !addresses.contains { world.carriesFrames(from: host, to: other, $0) }
      return world.hosts[other].port.since > 0 || isCutOff ? nil : "its port has always worked, and frames reach it"
    default: return "that is no reason to take a group"
    }
  }

  /// The groups in which another host has the addresses of one that it does not know.
  private func origin(of group: WireID, on host: Int, with other: Int, _ world: World) -> [WireID] {
    let own = world.hosts[host].agent?.node.settings.groups.first { Plan.id(of: WireID(name: $0.name)) == group }
    guard let own, let theirs = try? world.settings(of: other, world.hosts[other].plan).groups else { return [] }
    let ids = theirs.map { Plan.id(of: WireID(name: $0.name)) }
    guard !ids.contains(group) else { return [] }
    return zip(ids, theirs).filter { $1.virtualAddresses.contains(where: own.virtualAddresses.contains) }.map(\.0)
  }

  /// Before it takes a group without a handover, a node must have heard the group's record from every live peer that it
  /// knows to have the group, or have timed out waiting.
  private func unheard(_ reason: Reason, _ group: WireID, _ host: Int, _ world: World) -> Int? {
    switch reason {
    case .handedOverBy, .successorFailed: return nil
    default: break
    }
    guard let node = world.hosts[host].agent?.node, let context = world.context(of: world.hosts[host]) else {
      return nil
    }
    if let since = backupSince[WireLog.GroupKey(host: host, group: group)],
      let patience = node.groups.first(where: { Plan.id(of: $0.id) == group })?.timeout(context),
      Duration.nanoseconds(world.now - since) >= patience.scaled(by: 1 - Timing.drift)
    {
      return nil
    }
    return world.hosts.indices.first { other in
      guard other != host, let peer = world.hosts[other].agent?.node,
        let position = node.settings.nodes.firstIndex(where: { $0.name == Plan.names[other] })
      else { return false }
      let peerKey = WireLog.PeerKey(host: host, group: group, other: other)
      guard let informant = world.checks.wire.informants[peerKey], world.checks.wire.believed[peerKey] == nil else {
        return false
      }
      return node.isTwoWay(with: position) && informant.incarnation == peer.bootID
        && informant.fingerprint == peer.settingsIndex.fingerprint
    }
  }

  // MARK: Other changes

  private func complaint(
    _ reason: Reason,
    _ name: String,
    _ group: WireID,
    _ from: GroupState,
    _ host: Int,
    _ world: World
  ) -> String? {
    let (words, state) = (world.checks.wire, world.hosts[host])
    let other = reason.node.flatMap { Plan.names.firstIndex(of: $0) }
    switch reason {
    case .peersHeard:
      let unheard = world.hosts.indices.first { peer in
        peer != host && state.plan.priority(of: peer) > 0
          && world.network.ledger(from: peer, to: host).lastArrived ?? .min < state.startedAt
      }
      return unheard.map { "nothing of \(Plan.names[$0]) has arrived" }
    case .listened:
      guard let agent = state.agent else { return "it does not run" }
      let shortest = Timing(interval: world.intervals.lowerBound).detectionTime()
      return state.clock.time(at: world.now) - agent.born >= shortest ? nil : "it has not had the time"
    case .handedOverTo:
      guard let other, words.saidReady.contains(WireLog.PeerKey(host: other, group: group, other: host)) else {
        return "that one was never ready"
      }
      return nil
    case .yielded, .yieldedToIncumbent, .yieldedToSuccessor, .yieldedToPrimary, .yieldedToRouted, .yieldedUnheard,
      .yieldedToOldMaster, .yieldedToChosen, .yieldedToUnsupported:
      guard let other, words.heardMaster.contains(WireLog.PeerKey(host: host, group: group, other: other)) else {
        return "it has never heard that it is"
      }
      return nil
    case .late, .leaseExpired:
      let span = world.plan.interval * 10 + .seconds(2)
      let isLate = state.isHeldUp || heldUpAt(host, world) >= world.now - span.nanoseconds
      return isLate ? nil : "it has run all the time"
    case .stoodStill:
      // Only another node can show it that, however much later it is heard.
      let hasFrozen = state.frozenAt >= state.startedAt && state.frozenAt <= state.wokeAt
      return hasFrozen || world.checks.answers.haveParted(world) ? nil : "it has not"
    case .noMajority:
      // What was decided before a reload may only just be over.
      let isOld = world.now - state.neededMajorityAt < 1_000_000_000
      return world.plan.hasQuorum || state.plan.hasQuorum || isOld ? nil : "it needs none"
    case .ineligible(.maintenance) where world.checks.anycast.isInPlay: return nil
    case .ineligible(let ineligibility): return complaint(ineligibility, name, host, world)
    case .recovered(let ineligibility): return complaintOfEnd(ineligibility, name, host, world)
    // The configuration may have lost the host that the group was on its way to.
    case .noMaster where state.agent?.node.settings.nodes.count != world.plan.nodes: return nil
    case .masterDead, .masterDied, .masterReleased, .masterRestarted, .handedOverBy, .successorFailed, .noMaster,
      .started, .joined, .keptThough, .masterSilent, .masterDeaf, .tookPrecedence, .givenUp:
      return "that is no reason to let go"
    }
  }

  /// Why an ineligibility is none.
  private func complaint(_ ineligibility: Ineligibility, _ name: String, _ host: Int, _ world: World) -> String? {
    let state = world.hosts[host]
    switch ineligibility {
    case .linkDown(let interface, _), .unreachable(let interface):
      return linkMayHaveChanged(host, world) || state.linksDown.contains(interface) ? nil : "it has a carrier"
    case .ownAddressLost:
      return state.hasAddresses && heldUpAt(host, world) < world.now - patience(world).nanoseconds
        ? "it has its own address" : nil
    case .leaving:
      // The guardian passes on the command that it got, also before this agent began.
      let since = min(state.startedAt, state.guardian?.began ?? state.startedAt)
      return world.checks.wire.stoppedAt[host] >= since ? nil : "nobody stopped it"
    case .addressFailure:
      if state.lacksMACs { return nil }
      // An agent that is held up again and again finds that its kernel has kept it waiting.
      let isLate = state.isHeldUp || heldUpAt(host, world) >= world.now - patience(world).nanoseconds
      return world.checks.outages.hasRefused(host) || isLate ? nil : "its kernel has never refused anything"
    case .probeFailing(let probe, _):
      guard let service = service(probe, name, host, world) else { return nil }
      return service.state == .well && service.seen.isEmpty ? "the service is well, and has been" : nil
    case .probePending: return world.plan.hasProbes ? nil : "there is no probe"
    case .superseded: return world.plan.followsPrimary ? nil : "the group follows no database"
    case .notParticipating, .addressFault, .heldElsewhere, .vrrpUnavailable: return nil
    case .linkFading, .maintenance, .holdDown, .promotionRefused, .awaitsOperator: return "that does not make a fault"
    }
  }

  /// Why an ineligibility is not over.
  private func complaintOfEnd(_ ineligibility: Ineligibility, _ name: String, _ host: Int, _ world: World) -> String? {
    switch ineligibility {
    case .linkDown:
      // A reload may have brought an address behind another link.
      let group = world.hosts[host].agent?.node.settings.groups.first { $0.name == name }
      let isDown = group?.virtualAddresses.allSatisfy { world.hosts[host].linksDown.contains($0.interface) } ?? true
      return isDown && !linkMayHaveChanged(host, world) ? "it is not" : nil
    case .probeFailing(let probe, _):
      guard let service = service(probe, name, host, world) else { return nil }
      return service.state == .ill && service.seen.isEmpty ? "the service is ill, and has been" : nil
    case .leaving: return "who leaves does not come back"
    case .notParticipating, .ownAddressLost, .unreachable, .linkFading, .addressFault, .addressFailure, .probePending,
      .heldElsewhere, .maintenance, .holdDown, .promotionRefused, .vrrpUnavailable, .awaitsOperator, .superseded:
      return nil
    }
  }

  /// When an agent last did not run, or its kernel refused something or did not answer: what follows is said so much later.
  private func heldUpAt(_ host: Int, _ world: World) -> Int64 {
    max(world.hosts[host].lastUnattended, world.checks.answers.failedAt[host])
  }

  /// How long a kernel is waited for, and some more.
  private func patience(_ world: World) -> Duration {
    Timing(interval: world.intervals.upperBound).kernelTimeout(forAddresses: 16) * 2
  }

  /// Whether a link may have been otherwise when a node last looked: what it says of that waits until the kernel has removed
  /// the addresses.
  private func linkMayHaveChanged(_ host: Int, _ world: World) -> Bool {
    let removal = (world.hosts[host].kernel.delay.upperBound * 8 + .seconds(2)).nanoseconds
    let changedAt = max(world.checks.wire.linkChangedAt[host], world.hosts[host].kernel.silentUntil)
    return max(heldUpAt(host, world), changedAt) >= world.now - removal
  }

  /// A service that has been as it is for as long as any verdict takes; nil when it has just changed.
  private func service(_ probe: String, _ name: String, _ host: Int, _ world: World) -> LocalService? {
    let verdict = (world.plan.probeInterval * 6 + world.intervals.upperBound * 3).nanoseconds
    // What others find is as the way to it is, too.
    guard world.plan.peers == nil, world.now - world.checks.wire.serviceChangedAt[host] > verdict,
      world.now - heldUpAt(host, world) > verdict, world.hosts[host].stall.perMille == 0,
      world.hosts[host].restartEnds < world.now, world.hosts[host].load == .normal,
      let group = world.plan.position(of: name)
    else { return nil }
    return world.hosts[host].services[group][probe == "load" ? 1 : 0]
  }
}

extension Reason {
  /// The node that it names.
  fileprivate var node: String? {
    switch self {
    case .masterDead(let node, _, _), .masterDied(let node), .masterReleased(let node), .masterRestarted(let node),
      .handedOverBy(let node, _, _), .handedOverTo(let node, _, _), .successorFailed(let node), .yielded(let node),
      .yieldedToIncumbent(let node), .yieldedToSuccessor(let node), .yieldedToPrimary(let node),
      .yieldedToRouted(let node), .yieldedUnheard(let node), .yieldedToOldMaster(let node), .yieldedToChosen(let node),
      .masterSilent(let node, _), .masterDeaf(let node, _), .tookPrecedence(let node), .yieldedToUnsupported(let node):
      node
    case .givenUp, .joined, .started, .peersHeard, .listened, .noMaster, .noMajority, .late, .stoodStill, .leaseExpired,
      .ineligible,
      .recovered, .keptThough:
      nil
    }
  }
}
