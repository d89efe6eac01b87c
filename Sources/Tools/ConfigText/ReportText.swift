// The report as `baton check --verbose` prints it: the answer to "what happens when …", one fact a line.

import ConfigFile
import Base
import Etcd
import Health
import Settings
import VRRP

extension ConfigurationReport {
  /// The report for people, without the warnings, which are diagnostics of their own.
  package var lines: [String] {
    let settings = configuration.settings
    let others = settings.peers.map { settings.nodes[$0].name }.joined(separator: ", ")
    let paths = settings.node.addresses.count
    let company =
      switch settings.peers.count {
      case 0: "there is no other node"
      case 1: "the other node is \(others)"
      default: "the other nodes are \(others)"
      }
    var lines = [
      "Cluster \(settings.cluster), as seen from \(settings.node.name); \(company)",
      "",
      "Heartbeats  every \(settings.interval.readable) over \(counted(paths, "path")), UDP port \(settings.port)",
      "Detection   a peer is suspect after \(detection.suspectAfter.readable) of silence, and declared dead "
        + "\(detection.verdict.readable) after its last heartbeat",
      "            with \(Detection.lossPercent) % packet loss: after \(detection.verdictUnderLoss.readable)",
    ]
    if settings.timeout == nil, settings.timing.lease < TimeoutAdvice.usual {
      lines.append("            later for ten minutes after a stall, unless `heartbeat.timeout` is set")
    }
    lines += failoverLines + PatienceText(settings: settings).lines
    if let advice = TimeoutAdvice(settings) {
      lines += ["Hiccups     \(advice.problem)"] + advice.remedies.map { "            " + $0 }
    }
    lines += lease.lines
    lines += safetyLines
    let routed = RoutedText(configuration: configuration)
    lines += routed.speakerLines
    if probeWait > .zero {
      lines.append(
        "Probes      \(configuration.probesAtOnce) run concurrently; if they all hang, the next is delayed by up to "
          + "\(probeWait.readable)"
      )
    }
    // Every host allows 1,024 open files.
    if configuration.openFiles > 1024 {
      lines.append(
        "Files       up to \(configuration.openFiles) file descriptors, limited by the service's LimitNOFILE="
      )
    }
    for group in groups { lines += [""] + group.lines(wait: probeWait, routes: routed.lines(of: group.settings)) }
    return lines
  }
}

extension ConfigurationReport {
  /// The length of an outage under Baton's election. VRRP groups report their own.
  private var failoverLines: [String] {
    guard groups.contains(where: { $0.settings.supports(.quorum) }) else { return [] }
    return [
      "Failover    host crash, power loss: outage of \(detection.outage.lowerBound.readable) to "
        + "\(detection.outage.upperBound.readable), plus a few ms to move the VIPs",
      "            agent killed: a few ms, because the guardian (watchdog process) notifies the peers",
      "            stop, handover, failback, or once a probe has failed: immediate handover",
    ]
  }

  /// The guarantees during a network partition.
  private var safetyLines: [String] {
    let available = configuration.settings.groups.filter { $0.safety == .available && !$0.delivery.isAnycast }.map(
      \.name
    )
    let isMixed = !available.isEmpty && configuration.settings.hasQuorum
    let who = isMixed ? " for " + available.joined(separator: ", ") : ""
    let line = "available\(who): a network partition can cause split brain, with a master on each side"
    return (configuration.settings.hasQuorum ? majorityLines : [])
      + (available.isEmpty ? [] : [(isMixed ? "            " : "Safety      ") + line]) + pacingLines
  }

  /// What many groups add to the time of a failover.
  private var pacingLines: [String] {
    let settings = configuration.settings
    guard settings.pacing > .zero else { return [] }
    return ["            groups fail over in batches, the last one up to \(settings.pacing.readable) after the first"]
  }

  /// The voters, and the failures that the quorum survives.
  private var majorityLines: [String] {
    if let arbiter = configuration.settings.arbiter { return arbiterLines(arbiter) }
    let nodes = configuration.settings.nodes
    let witnesses = nodes.map(\.name).filter { name in !groups.contains { $0.ranking.contains { $0.node == name } } }
    let who =
      witnesses.isEmpty
      ? "" : "; \(witnesses.joined(separator: " and ")) only \(witnesses.count == 1 ? "votes" : "vote")"
    let spare = (nodes.count - 1) / 2
    return [
      "Safety      quorum: a master needs the votes of \(configuration.settings.majority) of the \(nodes.count) nodes\(who)",
      "            any \(spare == 1 ? "one" : "\(spare)") may fail or be partitioned; one more failure takes the VIPs down",
    ]
  }
}

extension ConfigurationReport {
  /// What an arbiter outside of the cluster decides, and what becomes of the addresses without it.
  private func arbiterLines(_ arbiter: ArbiterSettings) -> [String] {
    let members = configuration.etcd?.endpoints.map { "\($0)" }.joined(separator: ", ") ?? ""
    let span = configuration.etcd?.span ?? EtcdSettings.defaultSpan
    let whole = "Safety      quorum: a master needs the vote of etcd (\(members))"
    return arbiter.onLoss == .keep
      ? [
        whole + ", or those of all nodes",
        "            survives the loss of a node or of etcd, but not of both",
        "            failover takes up to \(span.readable) longer if the failed master held an etcd lease",
      ]
      : [
        whole,
        "            without etcd the VIPs go down (on-arbiter-loss: drop); every move waits for etcd, a failover for up to "
          + span.readable,
      ]
  }
}

extension ConfigurationReport.Lease {
  fileprivate var lines: [String] {
    guard let margin else {
      return [
        "Lease       gate: off. If the agent dies or hangs, the guardian removes the VIPs; if both are gone, the",
        "            kernel does, up to \(lifetime.latestEnd.readable) later, with a risk of split brain until then",
      ]
    }
    return [
      "Lease       a dead or hung master stops answering before a standby takes over",
      "            a heartbeat may be \(margin.readable) late",
      "            if agent and guardian both die, the kernel removes the VIPs within \(lifetime.latestEnd.readable)",
    ]
  }
}

extension ConfigurationReport.Group {
  private var allFailLines: [String] {
    var lines: [String] = []
    if mayFailEverywhere, settings.delivery.isAnycast {
      let result: String = settings.whenAllFail == .keep ? "the last to fail keep serving" : "the VIPs go down"
      lines.append("  all fail  if the service is unhealthy on every node, \(result)")
    } else if mayFailEverywhere {
      lines.append(
        settings.whenAllFail == .keep
          ? "  all fail  the VIPs stay up if the master hears other nodes that are all unhealthy too; a lone master releases them"
          : "  all fail  if the service is unhealthy on every live node, the VIPs go down (when-all-fail: drop)"
      )
    }
    return lines + settings.probes.compactMap(settings.lastResort).map { "  except    \($0)" }
  }

  /// Whether the group's probes can make all nodes ineligible at once.
  private var mayFailEverywhere: Bool {
    ranking.count > 1 && (settings.rule != nil || settings.probes.contains { $0.consequence == .ineligible })
  }

  private var defaultDrainLines: [String] {
    guard !settings.delivery.drainsByDefault else {
      return [
        "  drain     after a failback or a hiccup, connections to \(DefaultDrain.portsText) finish on the old master for up to "
          + DefaultDrain.time.readable,
        "            two hosts serve meanwhile; `drain: 0s` turns this default off",
      ]
    }
    return settings.missedDrain.map { ["  drain     none, so every move resets connections: \($0)"] } ?? []
  }

  private var drainLines: [String] {
    guard let drain = settings.delivery.drainOrOverlap else { return defaultDrainLines }
    guard !settings.delivery.isAnycast else {
      return ["  drain     a node that has withdrawn answers for \(drain.readable) while the routers follow"]
    }
    guard !settings.delivery.isRouted else {
      return [
        "  drain     after a planned move, the old master answers for \(drain.readable) while the routers follow; a stop waits for that",
        "            two hosts serve meanwhile: right for a web server, wrong for a database",
      ]
    }
    return [
      "  drain     after a planned move, open TCP connections finish on the old master for up to \(drain.readable); a stop "
        + "waits for them",
      "            two hosts serve meanwhile, each its own connections: right for a web server, wrong for a database",
    ]
      + (settings.hooks[.beforeRelease] == nil
        ? [] : ["            before-release runs first, and must not stop the service"])
  }

  private var providerLines: [String] {
    guard let provider: ProviderSettings = settings.resolvedProvider else { return [] }
    let addresses: String = provider.addresses.map(\.description).joined(separator: ", ")
    return [
      "  provider  \(provider.arguments.joined(separator: " ")) as \(provider.user), timeout \(provider.timeout.readable)",
      "            moves \(addresses)\(settings.virtualAddresses.isEmpty ? " (not on the host)" : ""); its delay adds to every outage",
      "            the master compares every \(provider.interval.readable); all nodes check their credentials every "
        + provider.checkInterval.readable,
    ]
  }

  private var nodeLines: [String] {
    guard !settings.delivery.isAnycast else {
      return [
        "  anycast   served at once by \(ranking.map(\.node).sorted().joined(separator: ", ")); no quorum applies"
      ]
    }
    return ranking.enumerated().map { index, candidate in
      let condition: String = settings.handoverOnly.contains(candidate.node) ? ", only by `baton handover`" : ""
      return "  \(index == 0 ? "master  " : "standby ")  \(candidate.node), priority \(candidate.priority)\(condition)"
    }
  }

  /// When a higher-ranked node takes the group back; nil if it does so at once.
  private var failback: String? {
    if settings.followsPrimary, !settings.delivery.isAnycast {
      return "never: the VIPs follow the primary, and do not return to a former one"
    }
    if !settings.preempt { return "never: the current master keeps the group (preempt: false)" }
    if settings.preemptDelay > .zero {
      return "after a higher-ranked node has been healthy for \(settings.preemptDelay.readable)"
    }
    guard settings.awaitsConnectionSync else { return nil }
    return "\(GroupSettings.syncTime.readable) after a node's start, so that IPVS can sync the connections"
  }

  /// - Parameter routes: The text about the group's routes.
  fileprivate func lines(wait: Duration, routes: [String]) -> [String] {
    var lines = ["Group \(settings.name)"]
    lines += settings.virtualAddresses.map { "  VIP       \($0)" }
    for entry in settings.resources {
      // Services are described in detail below.
      if case .service = entry { continue }
      lines.append("  with      \(entry)")
    }
    lines += providerLines + nodeLines + routes
    if let router = settings.vrrp { lines += router.lines }
    if let failback { lines.append("  failback  \(failback)") }
    lines += drainLines
    if settings.rideThrough > .zero {
      lines.append(
        "  hiccup    a master that is back within \(settings.rideThrough.readable) gets the group and keeps its connections"
      )
    }
    if settings.runHooks == .whenFinal {
      lines.append(
        "            it runs no state hook; after a power failure, `master` runs \(settings.rideThrough.readable) after the VIPs move"
      )
    }
    if let port: UInt16 = settings.delivery.healthPort {
      lines.append("  balancer  TCP port \(port) answers on the master alone, until its lease ends")
    }
    if probes.isEmpty {
      let result: String = settings.delivery.isAnycast ? "a withdrawal" : "a failover"
      lines.append("  probes    none: host, link and agent failures cause \(result), but service failures do not")
    }
    for probe in probes { lines += probe.lines }
    if let rule = settings.rule { lines.append("  require   a node is eligible while this passes: \(rule)") }
    lines += allFailLines
    if settings.hooks[.beforePromote] != nil, !settings.delivery.isAnycast {
      lines.append(
        "  failover  outage of \(outage.lowerBound.readable) to \(outage.upperBound.readable), including before-promote"
      )
    }
    for service in settings.services {
      for (index, line) in service.lines(wait: wait).enumerated() {
        lines.append((index == 0 ? "  service   " : "            ") + line)
      }
    }
    for hook in Hook.allCases {
      guard let command = settings.hooks[hook] else { continue }
      let text = command.arguments.joined(separator: " ")
      lines.append("  hook      \(hook.rawValue): \(text) as \(command.user), timeout \(command.timeout.readable)")
      if hook.isAwaited { lines.append("            \(hook.consequence)") }
      if hook == .beforeRelease, settings.vrrp != nil {
        lines.append("            nor does preemption by another router: VRRP has no handover")
      }
    }
    return lines
  }
}

extension GroupSettings {
  /// Says when a node serves although the probe fails; nil unless the probe can find a host's trouble.
  fileprivate func lastResort(despite probe: ProbeSpecification) -> String? {
    guard whenAllFail == .keep, probe.consequence == .ineligible || probe.consequence == .judged else { return nil }
    if probe.checksNetwork {
      return
        "if no other node can serve, one serves although \(probe.name) fails, once all others have stopped or fail it too"
    }
    guard case .watch(.disk(let disk)) = probe.kind, disk.free != nil else { return nil }
    return
      "if no other node can serve, \(mayPromote ? "the last master" : "one") serves although \(probe.name) lacks space"
  }
}

extension RouterSettings {
  fileprivate var lines: [String] {
    let all: String = multicastGroup.map { "all routers in \($0)" } ?? "all routers of the link"
    let place: String = interface.map { " on \($0)" } ?? ""
    let others: String = (peers.isEmpty ? all : peers.map { "\($0)" }.joined(separator: ", ")) + place
    return [
      "  election  VRRP version \(version.rawValue), VRID \(number), with \(others)",
      "            outage of \((interval * 2).readable) to \((interval * 4).readable) if the master's host dies, "
        + "and of up to \(interval.readable) on a clean stop",
      "            VRRP is not authenticated, and a network partition causes split brain",
    ]
  }
}

extension ConfigurationReport.Probe {
  fileprivate var lines: [String] {
    let pace = specification.fastInterval.map { ", \($0.readable) while changing state" } ?? ""
    var lines = [
      "  probe     \(specification.name): \(specification.kind.readable), every \(specification.interval.readable)\(pace)"
    ]
    let death = specification.kind.suddenEnd(after: specification.debounce).map { "\($0), " } ?? ""
    lines.append(
      "            fails \(death)within \(errorVerdict.readable) on errors, "
        + "within \(hangVerdict.readable) on timeouts"
    )
    if specification.kind.asksRole {
      let refusal: String = specification.debounce == .zero ? " or a refused connection" : ""
      lines.append("            a wrong role\(refusal) counts at once")
    }
    if let askers { lines += askers.lines(specification.peers, errorVerdict, hangVerdict) }
    if let effect { lines.append("            then \(effect.readable)") }
    if let limits = specification.holdDown {
      lines.append(
        "            after flapping it is held down for \(limits.first.readable), doubled each time up to "
          + "\(limits.longest.readable)"
      )
    }
    if let text: String = specification.fullnessText { lines.append("            \(text)") }
    return lines
  }
}

extension ConfigurationReport.Askers {
  /// Names the peers that also probe the service, and how soon they find it unhealthy.
  fileprivate func lines(_ rule: PeerRule?, _ error: Duration, _ hang: Duration) -> [String] {
    let error = (error + delay).readable
    let hang = (hang + delay).readable
    let bound = "within \(error) on errors, within \(hang) on timeouts"
    let names = nodes.joined(separator: ", ")
    return [
      "            also probed by \(names): \(target)",
      rule == .both
        ? "            fails only if they agree, \(bound)"
        : "            also fails if only they see a failure, \(bound)",
    ]
  }
}

extension Hook {
  /// Describes what waits for this hook.
  fileprivate var consequence: String {
    switch self {
    case .master, .backup, .fault, .conflict, .serverUp, .serverDown: "nothing waits for it"
    case .beforeRelease: "a handover waits for it, a failover never does"
    case .beforePromote: "each promotion waits for it, and it may refuse"
    }
  }
}

extension ConfigurationReport.Effect {
  fileprivate var readable: String {
    switch self {
    case .moves(let from, let to): "the group moves from \(from) to \(to)"
    case .stays(let node, let priority): "\(node) stays master with priority \(priority), still the highest"
    case .abandons(let node): "\(node) releases the VIPs, and no other node can take over"
    case .waits(let node): "the move to \(node) waits for `baton handover`"
    case .withdraws: "the node withdraws, and the others get its clients"
    case .holds(let rule): "nothing changes while the rest of the rule holds: \(rule)"
    case .follows: "the VIPs go down until a healthy node is primary"
    case .ignored: "nothing changes: the result is only reported"
    }
  }
}

extension ProbeSpecification.Kind {
  /// Says when a failure counts without another attempt, or returns nil if it never does.
  fileprivate func suddenEnd(after debounce: Duration) -> String? {
    let when: String = debounce == .zero ? "at once when" : "\(debounce.readable) after"
    guard case .watch(let watch) = self else { return noticesEnd ? "\(when) its persistent connection breaks" : nil }
    return switch watch {
    case .process: "\(when) the process ends"
    case .interface: (debounce == .zero ? "at once" : debounce.readable) + " after the carrier is lost"
    case .file(let file): file.rule == .weight ? nil : "\(when) the file appears or disappears"
    case .gateway, .disk, .listener: nil
    }
  }
}
