// Two nodes that lose contact cannot tell at once which of them is cut off. They can afterwards, if one kept receiving
// frames from the network and the other received none. The result decides only whether an outage is reported.

import Base

/// Whether this host has received anything during a peer's present or last silence.
package struct TrafficWatch: Hashable, Codable, Sendable {
  /// When the peer was last heard before the silence that is being watched.
  private var silence: Instant?
  private var first: UInt64?
  private var latest: UInt64?
  private var isAsked: Bool = false
  /// Whether this host received frames during the peer's silence; nil while that is unknown.
  package private(set) var hasReceived: Bool?

  /// Whether this host has received frames in this very silence. A peer can be declared dead before the first count,
  /// while `hasReceived` still describes an earlier silence.
  package func hasReceived(since lastHeard: Instant?) -> Bool { silence == lastHeard && hasReceived == true }

  /// Records that the peer is still silent, which proves that the latest frame count was taken before the network
  /// healed.
  ///
  /// - Returns: Whether another frame count is needed.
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
