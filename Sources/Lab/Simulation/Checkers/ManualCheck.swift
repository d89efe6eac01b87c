// A host that needs the operator becomes master only when one has just asked for a handover, when no other host has been master since it
// was, or when it takes back what it has just handed over or lost in a hiccup or a restart.

import Election
import Settings

/// Watches the promotions of such hosts.
final class ManualCheck {
  private var askedAt: [Int: Int64] = [:]
  private var lastMasters: [Int: Int] = [:]
  /// The host whose file decides, by group: the latest master that has not taken over against its own file.
  private var deciders: [Int: Int] = [:]
  private var formerMasters: [Int: Int] = [:]
  private var handedOverAt: [GroupOnHost: Int64] = [:]

  func willApply(_ command: Command, _ world: World) {
    if case .handover(_, let group, _) = command { askedAt[group] = world.now }
  }

  func noted(_ event: Event, _ host: Int, _ world: World) {
    guard case .group(let name, .transition(_, let state, _, let reason)) = event,
      let group = world.plan.position(of: name)
    else { return }
    let place = GroupOnHost(host: host, group: group)
    if case .handedOverTo = reason { handedOverAt[place] = world.now }
    guard state == .master else { return }
    defer { formerMasters[group] = lastMasters.updateValue(host, forKey: group) }
    let isListed: Bool = world.plan.manualHosts(for: deciders[group] ?? host).contains(host)
    if isListed || !world.plan.manualHosts(for: host).contains(host) { deciders[group] = host }
    guard isListed, lastMasters[group] != host else { return }
    if case .handedOverBy(_, .hiccup, _) = reason, formerMasters[group] == host { return }
    // `ReturnCheck` looks for the operator's word behind this one.
    if case .handedOverBy(_, .returned, _) = reason { return }
    let patience: Duration = .seconds(3) + Plan.hookTimeout * 2 + (world.plan.drain ?? .zero)
    if let asked = askedAt[group], world.now - asked < patience.nanoseconds { return }
    // A successor whose kernel is silent fails only after the kernel timeout, which grows with the detection time.
    let kernel: Duration? = world.context(of: world.hosts[host])?.kernelTimeout
    let window: Duration = patience + max((kernel ?? .zero) - Timing.phaseDeadline, .zero)
    if let handedOver = handedOverAt[place], world.now - handedOver < window.nanoseconds { return }
    world.violate("Manual", "\(Plan.names[host]) takes \(name) (\(reason)), and nobody has asked for that")
  }
}
