// The lines with which `baton check` opens: how long each kind of failure keeps clients waiting.

import ConfigFile
import Base
import Etcd
import Health
import Settings
import VRRP

package struct FailoverSummary {
  private let report: ConfigurationReport
  /// Computed once, because that visits every group.
  private let pacing: Duration
  private var settings: ClusterSettings { report.configuration.settings }

  package init(_ report: ConfigurationReport) {
    self.report = report
    pacing = report.configuration.settings.pacing
  }

  package var lines: [String] { sentences(hostFailure) + sentences(serviceFailure) + linkLines }

  /// The full report's notes on outcomes that are worse than the times suggest.
  package var cautions: [String] {
    var texts: [String] = []
    if report.lease.margin == nil {
      texts.append("the gate is off, so a split brain is possible if agent and guardian both fail")
    }
    if let advice = TimeoutAdvice(settings) {
      texts.append(([advice.problem] + advice.remedies).joined(separator: "; "))
    }
    let undrained: [GroupSettings] = report.groups.map(\.settings).filter { $0.missedDrain != nil }
    for cause in undrained.compactMap(\.missedDrain).uniqued() {
      let names: [String] = undrained.filter { $0.missedDrain == cause }.map(\.name)
      texts.append("every move of \(abridged(names, to: 4)) resets connections: \(cause)")
    }
    return texts.map { "Note: \($0)." }
  }

  /// One line for all groups with the same sentence, which names them unless it is true of every group.
  private func sentences(_ sentence: (ConfigurationReport.Group) -> String) -> [String] {
    let texts: [String] = report.groups.map(sentence)
    var names: [String: [String]] = [:]
    for (text, group) in zip(texts, report.groups) { names[text, default: []].append(group.settings.name) }
    return texts.uniqued().map { names.count == 1 ? "\($0)." : "\($0) (\(abridged(names[$0] ?? [], to: 4)))." }
  }

  private func hostFailure(in entry: ConfigurationReport.Group) -> String {
    let group: GroupSettings = entry.settings
    guard entry.ranking.count > 1 || group.vrrp != nil else { return "There is no failover without a second node" }
    if group.delivery.isAnycast { return "If a host fails, its clients wait until the routers drop its route" }
    if group.vrrp == nil, entry.ranking.dropFirst().allSatisfy({ group.handoverOnly.contains($0.node) }) {
      return "A failover waits for `baton handover`"
    }
    if group.followsPrimary { return "A failover waits until another database is primary" }
    let detection: Duration = group.vrrp.map { $0.interval * 4 } ?? report.detection.verdict
    let additions: String = delays(of: group).map { ", plus \($0)" }.joined()
    return "A failover takes \(Self.rounded(detection)) if the master's host fails\(additions)"
  }

  private func delays(of group: GroupSettings) -> [String] {
    var delays: [String] = []
    if group.hooks[.beforePromote] != nil { delays.append("the before-promote hook") }
    if pacing > .zero { delays.append("up to \(pacing.readable) for the last group") }
    if group.safety == .quorum, let etcd = report.configuration.etcd {
      delays.append("up to \(etcd.span.readable) for etcd")
    }
    if group.delivery.isRouted { delays.append("the routers' delay") }
    if group.delivery.provider != nil { delays.append("the cloud's delay") }
    if group.delivery.healthPort != nil { delays.append("the load balancer's delay") }
    return delays
  }

  private func serviceFailure(in group: ConfigurationReport.Group) -> String {
    let times: [Duration] = group.probes.map { $0.hangVerdict + ($0.askers?.delay ?? .zero) }
    guard let longest = times.max() else { return "No probe moves the VIPs if the service fails" }
    return "The probes detect a failure within \(longest.readable)"
  }

  /// Docs/Design/Detection.md#silent-links has the times.
  private var linkLines: [String] {
    let checked: [VirtualAddress] = settings.ownGroups.flatMap(\.checkedAddresses)
    let links: [String: [VirtualAddress]] = Dictionary(grouping: checked, by: \.interface)
    let nearVIPs: [IPAddress] = settings.node.boundAddresses.filter { Self.sharesSubnet($0, with: checked) }
    let bypassed: [String] = links.filter { isBypassed($0.value, nearVIPs: nearVIPs) }.keys.sorted()
    guard !bypassed.isEmpty else { return [] }
    return [
      "Heartbeats can bypass \(abridged(bypassed, to: 4)), where a silent link is detected within 5 s, "
        + "or 30 s under heavy traffic."
    ]
  }

  /// The file does not name the interface of a node address, so the subnets must tell.
  ///
  /// - Parameter nearVIPs: The node's addresses in the subnet of a VIP on any link.
  private func isBypassed(_ vips: [VirtualAddress], nearVIPs: [IPAddress]) -> Bool {
    let paths: [IPAddress] = settings.node.boundAddresses
    return paths.contains { (own: IPAddress) -> Bool in
      if Self.sharesSubnet(own, with: vips) { return false }
      let hasOtherSubnet: Bool = vips.contains { $0.address.family == own.family && $0.prefixLength < own.width }
      return hasOtherSubnet || paths.count { $0.family == own.family } > 1 || nearVIPs.contains(own)
    }
  }

  private static func sharesSubnet(_ own: IPAddress, with vips: [VirtualAddress]) -> Bool {
    vips.contains { (vip: VirtualAddress) -> Bool in
      vip.address.family == own.family && vip.address.network(vip.prefixLength) == own.network(vip.prefixLength)
    }
  }

  /// Rounds up to a tenth of a second, unless the time is shorter than that.
  private static func rounded(_ time: Duration) -> String {
    guard time >= .milliseconds(100) else { return time.readable }
    let tenths = Int((time / Duration.milliseconds(100)).rounded(.up))
    return tenths % 10 == 0 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
  }
}

extension GroupSettings {
  /// Why a web server's group lacks the drain that it would get by default; nil if it has one or expects none.
  var missedDrain: String? {
    guard delivery.drainOrOverlap == nil, !delivery.drainsByDefault, probesWebPort, isResetting else { return nil }
    // The gate is the last obstacle, so it is named only if nothing else explains why the default is not on.
    return obstacleToDefaultDrain(isGated: false)
  }
}
