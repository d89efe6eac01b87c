// When a group may drain on a link, or overlap with its successor under BGP. Docs/Design/Election.md#drain

import Base
import Heartbeats
import Settings

/// A snapshot of the facts about a group that decide whether it can drain.
struct DrainRules {
  let id: WireID
  let settings: GroupSettings
  let state: GroupState
  let handover: Handover?
  let peers: PeerTable
  let servable: [VirtualAddress]
  let context: Context
  /// Whether this node has lost its lease as master, and nobody has taken the group.
  let mayResume: Bool
  let term: UInt64
  let isSuperseded: Bool
  let unfitness: Ineligibility?

  var isDefault: Bool { settings.delivery.drainsByDefault }
  var time: Duration? { isDefault ? DefaultDrain.time : settings.delivery.drainOrOverlap }

  /// Whether the group uses BGP, where routers still deliver to the old master and the successor forwards nothing.
  var isOverlap: Bool { settings.delivery.isRouted }

  /// Whether two hosts may serve the group, each its own connections.
  var allowsTwoHosts: Bool { settings.safety == .available && settings.vrrp == nil }

  /// Why this node cannot begin or continue a drain; nil when it can.
  var obstacle: String? {
    if time == nil || !allowsTwoHosts { return "the configuration has no drain for the group" }
    if isSuperseded { return "its database is superseded" }
    if !context.isGated { return "this host has no gate" }
    if context.isHurried { return "the agent was asked to stop a second time" }
    if isDefault, let action = operatorAction { return action }
    if isOverlap, context.routedFamilies.isEmpty { return "this host has no BGP session" }
    guard let unfitness else { return nil }
    if case .heldElsewhere = unfitness { return unfitness.description }
    return unfitness.isFault ? unfitness.description : nil
  }

  /// The operator does not wait for a drain that nobody has asked for. A drill would have to, since its client cannot
  /// reach the master from a host that still has the VIPs.
  private var operatorAction: String? {
    if context.isLeaving { return HandoverCause.shutdown.description }
    if context.isInMaintenance { return HandoverCause.maintenance.description }
    return context.isDrilled ? "a drill is running" : nil
  }

  /// Why this draining node cannot take the group back while there is no master; nil if it can, and peers wait for it.
  var obstacleToTakingBack: String? { unfitness == .holdDown ? nil : unfitness?.description }

  /// Whether packets of existing connections still reach this host while the given node is master.
  func isReached(beside master: Int) -> Bool { isOverlap || peers[master].record?.forwards == true }

  /// The drain that this master would begin now; nil if it would begin none.
  func plan(for cause: HandoverCause, notAfter limit: Instant?) -> Drain? {
    guard let time, cause != .probe, obstacle == nil, let links else { return nil }
    let deadline: Instant = min(context.now + time, limit ?? context.now + time)
    guard deadline > context.now else { return nil }
    return Drain(term: term, cause: cause, settings, kept: servable, links: links, from: context.now, until: deadline)
  }

  /// The MAC addresses to which the successor forwards frames; nil if they cannot be determined.
  private var links: [DrainRecord.Link]? { isOverlap ? [] : DrainRecord.links(for: servable, context) }

  var whyNoneIsPlanned: String {
    if let obstacle { return obstacle }
    if links != nil { return DrainEnd.deadline.description }
    return "the VIPs are on an interface without a MAC address, or on more than \(DrainRecord.mostLinks) interfaces"
  }

  func whyNothingIsForwarded(by successor: Int) -> String {
    let name: String = context.names[successor]
    let unknown: String = isDefault ? "" : "; see the log on \(name)"
    let detail: String = peers[successor].record?.forwardingFault.map { ": \($0.text)" } ?? unknown
    return "\(name) cannot forward to \(context.names[context.here])\(detail)"
  }
}

extension Delivery {
  /// Whether a handover with this cause involves `DrainRules`. The default drain is only for the moves that Baton makes
  /// although nothing is wrong with the master.
  func mayDrain(after cause: HandoverCause) -> Bool {
    drainsByDefault ? cause == .preempted || cause == .hiccup || cause == .returned : drainOrOverlap != nil
  }

  /// Whether the successor in such a handover forwards packets to the old master.
  func mayForward(after cause: HandoverCause) -> Bool { link != nil && mayDrain(after: cause) }
}
