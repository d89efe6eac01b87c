// Two nodes that lose contact cannot tell at once which of them is cut off. They can afterwards, if one kept receiving
// frames from the network and the other received none.

import Base

/// Whether this host has received anything during a peer's present or last silence.
package struct TrafficWatch: Hashable, Codable, Sendable {
  private struct Meter: Hashable, Codable {
    private var first: UInt64?
    /// The time in which the count stood still.
    private(set) var quiet: ClosedRange<Instant>?
    /// When the count was found changed or unknown.
    private(set) var stirredAt: Instant?

    mutating func note(_ count: UInt64?, at now: Instant) {
      guard stirredAt == nil else { return }
      guard let count, count == first ?? count else { return stirredAt = now }
      first = count
      quiet = min(quiet?.lowerBound ?? now, now)...now
    }
  }

  /// When the peer was last heard before the silence, and when it was last found silent.
  private var silence: Instant?
  private var silentAt: Instant?
  /// The frames on the interfaces of VIPs and heartbeats, and on all that lead to other hosts.
  private var near = Meter()
  private var anywhere = Meter()
  private var isAsked: Bool = false
  /// Whether this host received frames during the silence, or has long heard the peer since; nil if that is unknown.
  package private(set) var hasReceived: Bool?

  /// After a cut of more than `longCut`, heartbeats may wait for the next attempt at address resolution while other
  /// frames already arrive.
  private static let resolution: Duration = .milliseconds(1250)
  private static let longCut: Duration = .seconds(2)

  var isQuiet: Bool { near.quiet != nil && near.stirredAt == nil }

  package var awaitsFrames: Bool { isAsked || isQuiet }

  /// Returns the time in which no frame came from any other host. It is open-ended while that lasts.
  func isolation(isSilent: Bool) -> ClosedRange<Instant>? {
    guard let quiet = anywhere.quiet, isSilent, isQuiet, anywhere.stirredAt == nil else { return anywhere.quiet }
    return quiet.lowerBound...Instant(nanoseconds: .max)
  }

  /// Records that the peer is still silent, which proves that the latest frame count was taken before the network
  /// healed.
  ///
  /// - Returns: Whether another frame count is needed.
  package mutating func noteSilence(since lastHeard: Instant?, at now: Instant) -> Bool {
    if silence != lastHeard { self = TrafficWatch() }
    silence = lastHeard
    silentAt = now
    if let stirred = near.stirredAt, let quiet = near.quiet,
      quiet.upperBound - quiet.lowerBound < Self.longCut || now - stirred >= Self.resolution
    {
      hasReceived = true
    }
    isAsked = near.stirredAt == nil
    return isAsked
  }

  /// Forgets the last silence once two masters have had the time to compare theirs.
  package mutating func noteContact(at now: Instant, interval: Duration) {
    if silentAt.map({ now - $0 > max(.seconds(1), interval * 3) }) ?? true { hasReceived = true }
  }

  package mutating func counted(_ frames: UInt64?, anywhere all: UInt64?, at now: Instant) {
    guard exchange(&isAsked, with: false) else { return }
    near.note(frames, at: now)
    anywhere.note(all, at: now)
    if near.quiet != nil { hasReceived = hasReceived ?? false }
  }
}
