// Two nodes that lose each other cannot tell at once which of them is cut off. Afterwards they can, if one has received
// frames from the network all the while and the other none. That decides only whether an outage is reported.

import Base

/// Whether this host has received anything during a peer's present or last silence.
struct TrafficWatch: Hashable, Codable, Sendable {
  /// When the peer was last heard before it.
  private var silence: Instant?
  private var first: UInt64?
  private var latest: UInt64?
  private var isAsked: Bool = false
  /// Nil while that is not known.
  private(set) var hasReceived: Bool?

  /// Notes that the peer is still silent. Only that shows that the latest count is from before the network healed.
  ///
  /// - Returns: Whether another count is wanted.
  mutating func noteSilence(since lastHeard: Instant) -> Bool {
    if silence != lastHeard { (silence, first, latest, hasReceived) = (lastHeard, nil, nil, nil) }
    if first != latest { hasReceived = true }
    isAsked = hasReceived != true
    return isAsked
  }

  mutating func counted(_ frames: UInt64?) {
    guard exchange(&isAsked, with: false) else { return }
    (first, latest, hasReceived) = (frames == nil ? nil : first ?? frames, frames, frames == nil ? nil : false)
  }
}

extension Node {
  /// Has the received frames counted with each heartbeat while a takeover from or by a silent peer may be provisional.
  mutating func watchTraffic(_ turn: inout Turn) {
    var isWanted: Bool = false
    for index in sessions.indices where !sessions[index].isOnDemand && settingsIndex.longestRideThrough > .zero {
      guard let heard = sessions[index].lastHeard, turn.now - heard > settings.interval * 3 / 2 else { continue }
      let isMissed: Bool =
        sessions[index].isAlive ? sendsAsOften(sessions[index]) : PeerStatus(sessions[index]).silentSince != nil
      let patience: Duration = max(sessions[index].timing.lease, leaseTiming.lease) + settingsIndex.longestRideThrough
      guard isMissed, turn.now - heard < patience else { continue }
      if sessions[index].traffic.noteSilence(since: heard) { isWanted = true }
    }
    guard isWanted else { return }
    let interfaces: [String] = settings.groups.flatMap { $0.virtualAddresses.map(\.interface) }
    turn.outbox.effects.append(.countFrames(interfaces: links.reach.interfaces.union(interfaces)))
  }

  /// Whether this host has received nothing since a peer fell silent, and so may be the one that is cut off.
  package func mayBeCutOff(from peer: String) -> Bool {
    sessions.contains { settingsIndex.members.names[$0.node] == peer && $0.traffic.hasReceived != true }
  }
}
