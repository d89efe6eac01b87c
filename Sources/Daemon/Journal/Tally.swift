// Event counts since the agent started, kept off the heartbeat loop.

import Control
import Election
import Heartbeats

/// Counts events. The number of keys is bounded by the configuration and the set of reasons.
package struct Tally {
  package struct Change: Hashable {
    package let group: String
    package let state: GroupState
    /// The kind of reason in short.
    package let reason: String
  }

  /// How often provisional takeovers have ended in each way.
  package struct Outcomes: Sendable {
    package var returned: UInt64 = 0
    package var cutOff: UInt64 = 0
    package var final: UInt64 = 0
  }

  package struct HookName: Hashable {
    package let group: String
    package let hook: String
  }

  package private(set) var transitions: [Change: UInt64] = [:]
  package private(set) var hooks: [HookName: (runs: UInt64, failures: UInt64)] = [:]
  /// By group. The successor alone counts, so that the sum over the nodes is right.
  package private(set) var rideThroughs: [String: Outcomes] = [:]

  /// Counts what happened to the node.
  mutating func note(_ events: [Event]) {
    for case .group(let group, .transition(_, let state, _, let reason)) in events {
      let change = Change(group: group, state: state, reason: Reason.summary(code: reason.code) ?? "\(reason.code)")
      transitions[change, default: 0] += 1
    }
    for case .group(let group, .rideThrough(_, let step)) in events {
      switch step {
      case .returned(after: .some): rideThroughs[group, default: Outcomes()].returned += 1
      case .cutOff: rideThroughs[group, default: Outcomes()].cutOff += 1
      case .final: rideThroughs[group, default: Outcomes()].final += 1
      case .began, .returned(after: nil): break
      }
    }
  }

  mutating func note(_ event: HostEvent) {
    guard case .hookRan(let group, let hook, let run) = event else { return }
    var count = hooks[HookName(group: group, hook: hook)] ?? (0, 0)
    count.runs += 1
    if !run.succeeded { count.failures += 1 }
    hooks[HookName(group: group, hook: hook)] = count
  }

  /// Forgets the groups that are not configured any more.
  mutating func keep(_ groups: Set<String>) {
    transitions = transitions.filter { groups.contains($0.key.group) }
    rideThroughs = rideThroughs.filter { groups.contains($0.key) }
    hooks = hooks.filter { groups.contains($0.key.group) }
  }
}
