// Decides which trials are safe. It only looks at what it is given.

import Base
import Control
import Health
import Rollout
import Settings

struct DrillPlan: Sendable {
  var groups: [GroupSettings] = []
  var trials: [Trial] = []
  /// The groups that are left out, with the reasons.
  var skipped: [String] = []
  /// The drill does not start while the command lacks any of these.
  var missing: [MissingArgument] = []
}

struct MissingArgument: Hashable, Sendable, CustomStringConvertible {
  let word: String
  let reason: String

  var description: String { "the command lacks `\(word)`: \(reason)" }
}

struct DrillPlanner {
  /// The settings in force, by node. Fingerprints leave some out, so a restriction in any file counts.
  let settings: [String: ClusterSettings]
  let view: ClusterView
  /// Both ends of the drill's ssh sessions, and of the operator's own.
  let sessionAddresses: Set<IPAddress>
  let options: DrillOptions
  /// The node that the drill runs on.
  let localNode: String?

  var nodes: [String] { settings.keys.sorted() }
  var groups: [GroupSettings] { nodes.first.flatMap { settings[$0]?.groups } ?? [] }

  func plan() throws(RolloutError) -> DrillPlan {
    if let name = options.group, !groups.contains(where: { $0.name == name }) {
      let hint: String = choices(for: name, among: groups.map(\.name), "the groups")
      throw RolloutError(.failed, "there is no group \(quoted(name))", hint: hint)
    }
    let problems: [String] = view.problems(among: nodes)
    guard problems.isEmpty else {
      throw RolloutError(.failed, "the cluster is not healthy", details: problems, hint: "run `baton diagnose` there")
    }
    var plan: DrillPlan = try chooseGroups()
    var obstacles: [String] = []
    for group in plan.groups {
      let standbys: [String] = standbys(of: group)
      if standbys.isEmpty {
        let hasManual: Bool = versions(of: group).contains { !$0.handoverOnly.isEmpty }
        obstacles.append("\(group.name) has no standby" + (hasManual ? " besides its `handover-only` nodes" : ""))
      }
      for master in view.masters(of: group.name) {
        plan.trials += standbys.map { trial(.handover(to: $0), on: master, [group], others: []) }
      }
    }
    for master in plan.trials.map(\.master).uniqued() where !options.faults.isEmpty {
      let held: [GroupSettings] = groups.filter { view[master, $0.name]?.isMaster == true }
      let drilled: [GroupSettings] = held.filter(plan.groups.contains)
      let others: [GroupSettings] = held.filter { !drilled.contains($0) }
      obstacles += groups.compactMap { obstacle(toFaultsOn: master, $0) }
      let risks: [String] = options.allowsHooks ? [] : groups.compactMap { hookRisk(ofFaultsOn: master, $0) }
      plan.missing += risks.map { MissingArgument(word: "--allow-hooks", reason: $0) }
      for case .unit(let name) in options.faults where drilled.allSatisfy(\.probes.isEmpty) {
        obstacles.append("no probe would notice that \(name) stops on \(master); add one")
      }
      plan.trials += options.faults.uniqued().map { trial(.fault($0), on: master, drilled, others: others) }
    }
    for address in sessionAddresses.intersection(plan.trials.flatMap(\.addresses)).sorted() {
      obstacles.append("an ssh session of this drill goes through the VIP \(address); use the host's own address")
    }
    let moving: [String] = plan.trials.flatMap { $0.groups + $0.others }.uniqued()
    obstacles += view.failingProbes(of: moving)
    for group in groups where moving.contains(group.name) && versions(of: group).contains(where: routesSession) {
      obstacles.append(
        "an ssh session of this drill may depend on the routes or rules of \(group.name); connect from a network that they do not cover"
      )
    }
    if options.needsYes {
      plan.missing.append(MissingArgument(word: "--yes", reason: "there is no terminal to ask on"))
    }
    guard obstacles.isEmpty else {
      throw RolloutError(.failed, "the drill is not safe", details: obstacles + plan.missing.map(\.description))
    }
    return plan
  }

  /// If every group would have to be named, the plan is made for the first, so that one refusal can list all that the
  /// command lacks.
  private func chooseGroups() throws(RolloutError) -> DrillPlan {
    var plan = DrillPlan()
    var unnamed: [GroupSettings] = []
    for group in groups where options.group ?? group.name == group.name {
      if let reason = reasonToSkip(group) {
        plan.skipped.append("\(group.name) \(reason)")
      } else if options.group == nil, hasPrograms(group) {
        unnamed.append(group)
      } else {
        plan.groups.append(group)
      }
    }
    let rule = { (name: String) -> String in
      "\(name) has hooks or a provider, and is drilled only by `baton drill \(name)`"
    }
    if plan.groups.isEmpty {
      guard !unnamed.isEmpty else { throw RolloutError(.failed, "no group can be drilled", details: plan.skipped) }
      let first: GroupSettings = unnamed.removeFirst()
      plan.groups = [first]
      plan.missing = [MissingArgument(word: first.name, reason: rule(first.name))]
    }
    plan.skipped += unnamed.map { rule($0.name) }
    return plan
  }

  private func versions(of group: GroupSettings) -> [GroupSettings] {
    settings.values.compactMap { $0.groups.first { $0.name == group.name } }
  }

  private func routesSession(_ group: GroupSettings) -> Bool {
    let matches = { (network: IPNetwork?) -> Bool in sessionAddresses.contains { network?.contains($0) ?? true } }
    if group.rules.contains(where: { matches($0.from) && matches($0.to) }) { return true }
    let links: [IPNetwork] = group.virtualAddresses.map { IPNetwork(of: $0.address, prefixLength: $0.prefixLength) }
    return group.routes.contains { (route: VirtualRoute) in
      let isMain: Bool = route.table == RoutingTable.main
      guard isMain || !group.rules.contains(where: { $0.table == route.table }) else { return false }
      let closer: [IPNetwork] = links.filter { isMain && $0.prefixLength > route.destination.prefixLength }
      return sessionAddresses.contains { (address: IPAddress) in
        route.destination.contains(address) && !closer.contains { $0.contains(address) }
      }
    }
  }

  func has(_ hooks: [Hook], in group: GroupSettings, on node: String) -> Bool {
    let configured: GroupSettings? = settings[node]?.groups.first { $0.name == group.name }
    let reported: [String] = view[node, group.name]?.hooks.map(\.name) ?? []
    return hooks.contains { configured?.hooks[$0] != nil || reported.contains($0.rawValue) }
  }

  func hasPrograms(_ group: GroupSettings) -> Bool {
    versions(of: group).contains { !$0.hooks.isEmpty || $0.delivery.provider != nil }
      || nodes.contains { view[$0, group.name]?.hooks.isEmpty == false }
  }

  private func standbys(of group: GroupSettings) -> [String] {
    let masters: [String] = view.masters(of: group.name)
    guard masters.count == 1 else { return [] }
    let manual: [String] = versions(of: group).flatMap(\.handoverOnly)
    return view[masters[0], group.name]?.standbys.filter { !manual.contains($0) } ?? []
  }

  /// Why no drill may move a group.
  private func protection(of group: GroupSettings) -> String? {
    let versions: [GroupSettings] = versions(of: group)
    if versions.flatMap(\.probes).contains(where: \.kind.asksRole) { return "follows a database's role" }
    if let node = view.masters(of: group.name).first(where: versions.flatMap(\.handoverOnly).contains) {
      return "is on \(node), which is handover-only"
    }
    return group.vrrp == nil ? nil : "is elected by VRRP, so it cannot be handed back"
  }

  private func reasonToSkip(_ group: GroupSettings) -> String? {
    if let protection = protection(of: group) { return protection }
    return group.delivery.isAnycast ? "is anycast, and has no master to move" : nil
  }

  private func obstacle(toFaultsOn node: String, _ group: GroupSettings) -> String? {
    guard let state = view[node, group.name] else { return nil }
    let start: String = "a fault on \(node) would"
    if state.stopObstacle == .noMajority { return "\(start) leave \(group.name) without a majority" }
    // Unless the master carries the hold, a new agent forgets it, and takes the group.
    if state.holdsFailback, !state.hasManualHandover {
      return "\(start) end the held failback of \(group.name); hand it back first"
    }
    // The service may be a synchronous replica, or have a vote in the database's own election.
    for case .unit(let name) in options.faults
    where versions(of: group).flatMap(\.probes).contains(where: \.kind.asksRole) {
      return "stopping \(name) on \(node) could move \(group.name), which follows a database's role"
    }
    guard state.isMaster else { return nil }
    if let protection = protection(of: group) { return "\(start) move \(group.name), which \(protection)" }
    if state.stopObstacle != nil || !group.delivery.isAnycast && standbys(of: group).isEmpty {
      return "\(start) drop \(group.name), which has no standby"
    }
    if group.delivery.isDirectReturn, options.faults.contains(.loss) {
      return "the fault `loss` would cut off \(node) as a real server of \(group.name), unnoticed by the balancer"
    }
    let startsServices: Bool = nodes.contains { has([.master, .beforePromote], in: group, on: $0) }
    for case .unit(let name) in options.faults where startsServices {
      return
        "a hook of \(group.name) may start \(name) on the successor, and the undoing a second instance on \(node); leave out `unit`"
    }
    return nil
  }

  /// Why faults on this node need `--allow-hooks`.
  private func hookRisk(ofFaultsOn node: String, _ group: GroupSettings) -> String? {
    guard let state = view[node, group.name] else { return nil }
    let start: String = "a fault on \(node) would"
    guard state.isMaster else {
      guard has([.backup, .fault], in: group, on: node) else { return nil }
      return "\(start) run the `backup` or `fault` hook of \(group.name) there"
    }
    guard hasPrograms(group) else { return nil }
    return "\(start) move \(group.name), whose hooks or provider may fence a host or start a second instance"
  }

  private func trial(_ action: Trial.Action, on master: String, _ drilled: [GroupSettings], others: [GroupSettings])
    -> Trial
  {
    let all: [GroupSettings] = drilled + others
    let longest = { (time: (GroupSettings) -> Duration?) -> Duration in all.compactMap(time).max() ?? .zero }
    var trial = Trial(action: action, master: master, groups: drilled.map(\.name), others: others.map(\.name))
    trial.returning = all.filter { !$0.delivery.isAnycast }.map(\.name)
    trial.addresses = all.flatMap(\.clientAddresses)
    let timing: Timing? = settings[master].map {
      Timing(interval: $0.timing.interval, timeout: view.nodes[master]?.timeout)
    }
    let detection: Duration = timing?.detectionTime() ?? .zero
    let startup: Duration = settings[master]?.startupDelay ?? .zero
    trial.moveTime = .seconds(10) + detection * 2
    trial.moveTime += longest { $0.rideThrough + $0.hookTimeout }
    // The old master and its successor run their state hooks side by side.
    trial.moveTime += longest { group in group.hooks.filter { $0.key.isOfState }.map(\.value.timeout).max() }
    trial.moveTime += longest { $0.delivery.provider?.timeout }
    if master == localNode { trial.moveTime += longest { $0.delivery.link?.drain } }
    if case .unit = trial.fault {
      trial.noticeTime = longest { $0.probes.map { $0.interval + $0.timeout + $0.debounce }.max() }
      trial.moveTime += longest { $0.probes.map { $0.interval * $0.fall + $0.timeout + $0.debounce }.max() }
    }
    let isOnLink: Bool = drilled.allSatisfy { $0.delivery.link != nil }
    trial.followTime = max(isOnLink ? .seconds(3) : options.timeout, options.budget ?? .zero)
    trial.returnTime = trial.moveTime + options.timeout + startup + longest(\.delivery.drainOrOverlap)
    return trial
  }
}

extension GroupSettings {
  /// The VIPs, and the addresses that a provider moves.
  var clientAddresses: [IPAddress] {
    (virtualAddresses.map(\.address) + (delivery.provider?.addresses ?? [])).uniqued()
  }
}
