// Measures how long groups took to move to this node, which is the clients' outage as far as one node can tell.

import Base
import Control
import Election
import Journal

/// Measures from the last sign of a group's former master until this node has announced each VIP once.
struct FailoverLatency: Sendable {
  private struct Arrival {
    let since: Instant
    let isPlanned: Bool
  }

  /// The groups that were taken and have not been announced yet.
  private var underWay: [WireID: Arrival] = [:]
  /// The groups whose takeover is provisional, with its duration once that is known. It counts if the move becomes final.
  private var provisional: [WireID: [Duration]] = [:]
  /// The durations of takeovers from masters that died.
  private(set) var failovers = Histogram()
  /// The durations of planned handovers to this node.
  private(set) var handovers = Histogram()

  /// Starts, confirms or cancels a group's measurement according to an event.
  ///
  /// - Parameters:
  ///   - lastHeard: Returns when the named peer's agent was last heard.
  ///   - removalTime: Returns how long a peer took to remove the VIPs of a group that it has released.
  mutating func note(
    _ event: Event,
    at now: Instant,
    lastHeard: (String) -> Instant?,
    removalTime: (_ group: String, _ peer: String) -> Duration = { _, _ in .zero }
  ) {
    if case .group(let group, .rideThrough(_, let step)) = event { return note(step, of: WireID(name: group)) }
    guard case .group(let group, .transition(_, let state, _, let reason)) = event else { return }
    let id = WireID(name: group)
    underWay[id] = nil
    guard state == .master else { return }
    switch reason {
    case .masterDead(let node, _, _), .masterDied(let node):
      underWay[id] = lastHeard(node).map { Arrival(since: $0, isPlanned: false) }
    case .handedOverBy(let node, _, _): underWay[id] = Arrival(since: now - removalTime(group, node), isPlanned: true)
    default: break
    }
  }

  private mutating func note(_ step: RideThroughStep, of group: WireID) {
    switch step {
    case .began: provisional[group] = []
    case .returned, .cutOff: provisional[group] = nil
    case .final: for span in provisional.removeValue(forKey: group) ?? [] { failovers.note(span) }
    }
  }

  /// Ends a group's measurement, because its VIPs have been announced.
  mutating func noteAnnouncement(of group: WireID, at now: Instant) {
    guard !underWay.isEmpty, let arrival = underWay.removeValue(forKey: group) else { return }
    let span: Duration = now - arrival.since
    if arrival.isPlanned {
      handovers.note(span)
    } else if provisional[group]?.isEmpty == true {
      provisional[group] = [span]
    } else {
      failovers.note(span)
    }
  }
}
