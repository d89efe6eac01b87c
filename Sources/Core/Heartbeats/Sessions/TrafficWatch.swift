// Two nodes that lose each other cannot tell at once which of them is cut off. Afterwards they can, if one has received
// frames from the network all the while and the other none. That decides only whether an outage is reported.

import Base

/// Whether this host has received anything during a peer's present or last silence.
package struct TrafficWatch: Hashable, Codable, Sendable {
  /// When the peer was last heard before it.
  private var silence: Instant?
  private var first: UInt64?
  private var latest: UInt64?
  private var isAsked: Bool = false
  /// Nil while that is not known.
  package private(set) var hasReceived: Bool?

  /// Notes that the peer is still silent. Only that shows that the latest count is from before the network healed.
  ///
  /// - Returns: Whether another count is wanted.
  package mutating func noteSilence(since lastHeard: Instant) -> Bool {
    if silence != lastHeard { (silence, first, latest, hasReceived) = (lastHeard, nil, nil, nil) }
    if first != latest { hasReceived = true }
    isAsked = hasReceived != true
    return isAsked
  }

  package mutating func counted(_ frames: UInt64?) {
    guard exchange(&isAsked, with: false) else { return }
    (first, latest, hasReceived) = (frames == nil ? nil : first ?? frames, frames, frames == nil ? nil : false)
  }
}
