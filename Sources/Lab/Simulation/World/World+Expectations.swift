// What a scenario expects, now or within a span, and what is wrong where it is not so.

import Base
import Election

extension World {
  /// Runs until something has been so for a few intervals on end.
  func wait(for expectation: Command.Expectation, within span: Duration) {
    // A stop may wait for a drain, and the group drains once more when it returns.
    let failback: Duration = clients.connections.isEmpty ? .zero : plan.defaultDrain ?? .zero
    let drains: Duration = expectation.isSettled ? (plan.drain ?? .zero) * 2 + failback : .zero
    var end = now + (span + drains).nanoseconds
    let latest = end + (CoolDown.longest + span).nanoseconds
    let start: Int64 = end
    var times = 0
    while violation == nil {
      // A damped node's wait begins only when its backoff has ended.
      end = min(max(end, max(start, sparedUntil + span.nanoseconds) + dampingTime.nanoseconds), latest)
      let complaint = complaint(expectation)
      times = complaint == nil ? times + 1 : 0
      if times == 4 { return }
      guard now < end else {
        if let (check, text) = complaint { violate(check, "\(text), \(span.spelled) later") }
        return
      }
      run(for: min(plan.interval, .nanoseconds(end - now)))
    }
  }

  /// Waits until one host serves each group, and then until it is the best one.
  func recover(usualOutage: Duration, usualFailback: Duration) {
    wait(for: .settled(best: false), within: plan.recoveryTime)
    for group in 0..<plan.groups {
      let outage: Duration = checks.promises.outage(of: group, self)
      let text: String = "nobody answers for \(Plan.groupName(group)) for \(outage.readable) after the last fault"
      if outage > plan.recoveryTime { return violate("Recovery", text) }
      if outage > usualOutage { judge.noteHarm(Finding(.unserved, text, for: outage - usualOutage), self) }
    }
    let start: Int64 = now
    wait(for: .settled(best: true), within: plan.recoveryTime)
    guard violation == nil, now - start > usualFailback.nanoseconds else { return }
    let time: Duration = .nanoseconds(now - checks.promises.mark)
    judge.noteHarm(Finding(.lateFailback, "the groups are in their places only at \(now.inSeconds)", for: time), self)
  }

  /// The longest time by which repeated losses delay a failback.
  var dampingTime: Duration {
    hosts.flatMap { host in (host.agent?.node.groups ?? []).map { $0.dampingTime(at: host.clock.time(at: now)) } }.max()
      ?? .zero
  }

  /// Until when some host leaves a group alone, since it was refused; in the past when none does.
  private var sparedUntil: Int64 {
    hosts.flatMap { host in
      (host.agent?.node.groups ?? []).compactMap { group in
        guard let span = group.sparedUntil.map({ $0 - host.clock.time(at: now) }), span > .zero else { return nil }
        return now + span.nanoseconds
      }
    }.max() ?? .min / 2
  }

  /// What is wrong with what should be so now, and which check that is; nil when all is as expected.
  func complaint(_ expectation: Command.Expectation) -> (check: String, text: String)? {
    look()
    switch expectation {
    case .answering(let group, let wanted):
      let found = answering(group: group)
      return found == wanted.sorted() ? nil : ("Expectation", "\(expectation), but it is \(names(found))")
    case .draining(let group, let wanted):
      let found: [Int] = draining(group: group)
      return found == wanted.sorted() ? nil : ("Expectation", "\(expectation), but it is \(names(found))")
    case .routed(let group, let wanted):
      let found: [Int] = routed(group: group)
      return found == wanted.sorted() ? nil : ("Expectation", "\(expectation), but it is \(names(found))")
    case .unreachable(let group, let most):
      let outage: Duration = checks.routes.outage(of: group, self)
      return outage <= most ? nil : ("Expectation", "\(expectation), but it was \(outage.readable)")
    case .resets(let group, let wanted):
      let found: Int = clients.broken[group] ?? 0
      return found == wanted ? nil : ("Expectation", "\(expectation), but it is \(found)")
    case .kept(let group):
      return checks.hiccups.complaint(of: group, self).map { ("Expectation", "\(expectation), but \($0)") }
    case .settled(let best):
      let complaint = (0..<plan.groups).lazy.compactMap { self.unsettledReason($0, best: best) }.first
      return (complaint ?? complaintOfLeftovers()).map { ("I3", $0) }
    // A reload may have removed it.
    case .outage(let group, _) where group >= plan.groups: return nil
    case .outage(let group, let most):
      let outage = checks.promises.outage(of: group, self)
      return outage <= most ? nil : ("Expectation", "\(expectation), but it was \(outage.readable)")
    case .hooked(let group, let wanted):
      let found: [Int] = checks.nodes.lastHooked[WireID(name: Plan.groupName(group))].map { [$0] } ?? []
      return found == [wanted] ? nil : ("Expectation", "\(expectation), but it is \(names(found))")
    case .quiet:
      let isQuiet = checks.promises.lastMove <= checks.promises.mark
      return isQuiet ? nil : ("Flapping", "\(expectation), but something changed")
    }
  }

  private func unsettledReason(_ group: Int, best: Bool) -> String? {
    if plan.isAnycast { return checks.anycast.unsettledReason(group, self) }
    let found = answering(group: group)
    guard found.count == 1, let master = found.first else {
      return "\(names(found)) answers for \(Plan.groupName(group)), though all is well"
    }
    let terms = hosts.map { term(of: group, on: $0) }
    if let highest = terms.max(), terms[master] < highest {
      return "\(names([master])) answers for \(Plan.groupName(group)) in term \(terms[master]), and \(highest) is known"
    }
    if let host = hosts.indices.first(where: { isHandingOver(group, on: hosts[$0]) }) {
      return "\(names([host])) is handing \(Plan.groupName(group)) over"
    }
    if let host = hosts.indices.first(where: { $0 != master && self.group(group, on: hosts[$0])?.isMaster == true }) {
      return "\(names([host])) has not let go of \(Plan.groupName(group)) yet"
    }
    let addresses = addresses(of: group)
    if let host = hosts.indices.first(where: { $0 != master && addresses.contains(where: hosts[$0].kernel.has) }) {
      return "\(names([host])) still has addresses of \(Plan.groupName(group)), which \(names([master])) answers for"
    }
    if let address = addresses.first(where: { !answering($0).contains(master) }) {
      return "\(names([master])) answers for \(Plan.groupName(group)), but not for \(address)"
    }
    // A leaving node answers until it has released its VIPs.
    if let host = hosts.indices.first(where: { hosts[$0].agent?.node.isLeaving == true }) {
      return "\(names([host])) is leaving"
    }
    // The master may be using up a lease that restarted voters will not renew.
    if plan.hasQuorum, let host = hosts.indices.first(where: { mayVote(hosts[$0]) == false }) {
      return "\(names([host])) still abstains after its start"
    }
    guard self.group(group, on: hosts[master])?.isHolding == true else {
      return "\(names([master])) is letting go of \(Plan.groupName(group))"
    }
    if let host = checks.nodes.lastAnnouncer(of: group), host != master {
      return "\(names([host])) announced \(Plan.groupName(group)) last, though \(names([master])) answers"
    }
    guard best else { return nil }
    if let host = hosts.indices.first(where: { isRecovering(group, on: hosts[$0]) }) {
      return "\(names([host])) still waits to have \(Plan.groupName(group)) again"
    }
    guard plan.preempt else { return nil }
    // An ineligible node may ask for the group as soon as it is eligible again.
    if let host = plan.members.first(where: { isHindered(group, on: hosts[$0]) }) {
      return "\(names([host])) may not hold \(Plan.groupName(group)), though all is well"
    }
    let first: Int = plan.best
    guard first != master, !isChosen(master, for: group) else { return nil }
    return "\(names([master])) answers for \(Plan.groupName(group)), though \(names([first])) is better and well"
  }

  /// Forwarding without a drain, and addresses that are of no group any more, and still on some host, if behind a
  /// closed gate. An address that the kernel refused to remove goes with its lifetime.
  private func complaintOfLeftovers() -> String? {
    if let host = hosts.first(where: { !$0.forwarder.groups.isEmpty }) {
      return "\(names([host.index])) still forwards"
    }
    let known = (0..<plan.groups).flatMap { addresses(of: $0) }
    for host in hosts.indices {
      let left = hosts[host].kernel.entries.first {
        !known.contains($0.address) && !checks.answers.hasRefused($0.address, host)
      }
      guard let left else { continue }
      return "\(names([host])) still has \(left.address), which is of no group any more"
    }
    return nil
  }

  /// The node's context at the current time on its host's clock, or nil if the host runs no agent.
  func context(of host: SimulatedHost) -> Context? { host.agent?.node.context(at: host.clock.time(at: now)) }

  /// Whether a host may vote by now; nil without an agent or a quorum.
  func mayVote(_ host: SimulatedHost) -> Bool? {
    context(of: host).flatMap { context in context.quorum.map { $0.muteUntil <= context.now } }
  }

  /// Whether a handover is under way, which may wait for hooks while another host answers, or this one.
  private func isHandingOver(_ group: Int, on host: SimulatedHost) -> Bool {
    self.group(group, on: host)?.handover.map { $0.phase != .request } ?? false
  }

  /// Whether a host awaits the group's return or backs off after a refusal. Either can end in a move, even without
  /// `preempt`.
  private func isRecovering(_ group: Int, on host: SimulatedHost) -> Bool {
    guard let context = context(of: host), let group = self.group(group, on: host) else { return false }
    return group.sparedUntil != nil || group.record(context).awaitsReturn || group.expectsReturn
  }

  /// Whether a host may not hold a group for now, such as one that is leaving, or whose hook has refused it.
  private func isHindered(_ group: Int, on host: SimulatedHost) -> Bool {
    guard let context = context(of: host), let group = self.group(group, on: host) else { return false }
    return group.publicState == .fault || group.ineligibility(context) != nil
  }

  private func term(of group: Int, on host: SimulatedHost) -> UInt64 { self.group(group, on: host)?.terms.current ?? 0 }

  /// A group as the agent on a host has it.
  func group(_ group: Int, on host: SimulatedHost) -> Group? {
    host.agent?.node.groups.first { plan.position(of: $0.settings.name) == group }
  }

  /// No node preempts a master that has the group by a manual handover.
  private func isChosen(_ host: Int, for group: Int) -> Bool {
    judge.operators.hasAsked(for: group) && self.group(group, on: hosts[host])?.isChosen == true
  }

  private func names(_ hosts: [Int]) -> String {
    hosts.isEmpty ? "nobody" : hosts.map { Plan.names[$0] }.joined(separator: " and ")
  }
}

extension Command.Expectation {
  fileprivate var isSettled: Bool { if case .settled = self { true } else { false } }
}
