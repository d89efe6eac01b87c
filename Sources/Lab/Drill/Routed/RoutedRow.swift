// What can happen to a group that is announced by BGP, and what may come of it.

import Base
import Settings
import Testbed

/// One row of `failover-drill measure routed`.
package enum RoutedRow: String, CaseIterable, Sendable {
  case powerOff = "power-off"
  case exabgp
  case frrSpeaker = "frr-speaker"
  case handover
  case drain
  case stop
  case killAgent = "kill-agent"
  case hangAgent = "hang-agent"
  case hang
  case routerRestart = "router-restart"
  case partition
  case prefixes

  /// How many VIPs the group has in the row `prefixes`.
  static let manyPrefixes: Int = 1_000
  /// Far longer than any budget, so that no row passes because a session timed out.
  static let holdTime: Duration = .seconds(90)
  static let drainTime: Duration = .seconds(1)

  /// What happens, in a few words.
  var title: String {
    switch self {
    case .powerOff: "power-off"
    case .exabgp: "power-off, ExaBGP's health check in Baton's place"
    case .frrSpeaker: "power-off, FRR in Baton's place"
    case .handover: "handover"
    case .drain: "handover, drain: \(Self.drainTime.readable)"
    case .stop: "agent stopped"
    case .killAgent: "agent killed"
    case .hangAgent: "agent hangs"
    case .hang: "all of Baton's processes hang"
    case .routerRestart: "router restarted, from when it listens"
    case .partition: "master cut off from standby and witness"
    case .prefixes: "power-off, \(Self.manyPrefixes) prefixes"
    }
  }

  /// The BGP speaker that replaces Baton, if any.
  var otherSpeaker: OtherSpeaker? { self == .exabgp ? .exabgp : self == .frrSpeaker ? .frr : nil }

  /// Nothing is taken back, so that only one move is measured.
  func plan(interval: Duration) -> RoutedPlan {
    var plan = RoutedPlan()
    (plan.interval, plan.holdTime, plan.group) = (interval, Self.holdTime, ["preempt: false"])
    // In these rows the master comes back in time for a ride-through.
    if [.killAgent, .hangAgent, .partition].contains(self) { plan.group.append("ride-through: 0s") }
    if self == .drain { plan.group.append("drain: \(Self.drainTime.components.seconds)s") }
    if self == .partition { (plan.size, plan.hasWitness) = (3, true) }
    if self == .prefixes {
      // The client's VIPs are the last of their families, in the file and by number.
      let numbers: Range<Int> = 0..<Self.manyPrefixes / 2 - 1
      let others: [String] = numbers.flatMap { ["198.18.\($0 / 250).\($0 % 250 + 1)", "2001:db8:fffe::\($0 + 1)"] }
      plan.virtualAddresses = others + plan.virtualAddresses
    }
    return plan
  }

  /// The longest outage that is accepted.
  func budget(interval: Duration, routerDelay: Duration) -> Duration {
    let detection: Duration = Timing(interval: interval).detectionTime()
    return switch self {
    case .powerOff, .exabgp, .frrSpeaker, .hangAgent, .hang, .partition: detection + routerDelay + .milliseconds(20)
    case .handover, .stop, .killAgent: routerDelay + .milliseconds(20)
    // A request that is under way when the route moves is lost.
    case .drain: .milliseconds(3)
    // The speaker tries once a second.
    case .routerRestart: .milliseconds(1_500)
    case .prefixes: detection + routerDelay + .milliseconds(200)
    }
  }
}
