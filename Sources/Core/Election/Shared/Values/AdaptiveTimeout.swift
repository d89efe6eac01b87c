// A host that has stalled is likely to stall again, so it announces a longer timeout for a while.
// Docs/Design/Detection.md#timeout

import Base
import Settings

/// A sign that this host or its network is slow.
package struct Stall: Hashable, Codable, Sendable {
  package enum Kind: Hashable, Codable, Sendable {
    /// This agent ran late.
    case lateness
    /// This host was paused together with its clock, as a VM can be.
    case pause
    /// Heartbeats to or from a peer were lost or late, or a peer whose vote was needed was silent.
    case silence(node: String)
  }

  package let kind: Kind
  package let length: Duration
  package let end: Instant

  package init(_ kind: Kind, length: Duration, end: Instant) {
    (self.kind, self.length, self.end) = (kind, length, end)
  }
}

/// The recent stalls, and the timeout that they call for.
package struct AdaptiveTimeout: Hashable, Codable, Sendable {
  struct Demand: Hashable, Codable {
    let timeout: Duration
    let cause: Stall
  }

  /// The timeouts that recent stalls call for, longest first. Each entry is newer than the one before it, and applies
  /// once that one has expired.
  private var demands: [Demand] = []
  /// Stalls that begin before this time are ignored, because a start or a reload probably caused them.
  private var settledAt = Instant(nanoseconds: .min)

  /// The upper limit of the adaptive timeout, which is about keepalived's default. Longer stalls are ignored, since no
  /// timeout would have helped.
  package static let longest: Duration = .seconds(3)
  /// How long a stall keeps the timeout raised.
  package static let memory: Duration = .seconds(600)
  private static let mostIntervals: Int = 30
  private static let settling: Duration = .seconds(1)

  var demand: Demand? { demands.first }

  /// Returns the longest timeout that the settings allow.
  static func limit(of settings: ClusterSettings) -> Duration {
    let shortest: Duration = settings.timing.lease
    guard settings.timeout == nil, settings.serves(settings.here) else { return shortest }
    // Another VRRP router can take over two advertisement intervals after this node dies, so the lease must be shorter.
    let routers: [Duration] = settings.ownGroups.compactMap { $0.vrrp.map { $0.interval * 2 - Timing.kernelTick * 2 } }
    return max(shortest, routers.reduce(min(settings.interval * mostIntervals, longest), min))
  }

  mutating func excuseStalls(after change: Instant) { settledAt = change + Self.settling }

  mutating func note(_ stall: Stall, interval: Duration) {
    let needed: Duration = interval + stall.length * 2
    guard stall.length <= Self.longest, stall.end - stall.length >= settledAt, needed > Timing(interval: interval).lease
    else { return }
    // The timeout is rounded up to whole intervals, because each change logs an event and rewrites the gate's rules.
    let timeout: Duration = min(interval * Int((needed / interval).rounded(.up)), Self.longest)
    demands.removeAll { $0.timeout <= timeout }
    demands.append(Demand(timeout: timeout, cause: stall))
  }

  mutating func expire(at now: Instant) {
    while let first = demands.first, now - first.cause.end >= Self.memory { demands.removeFirst() }
  }
}

/// This node's timeout, which is how long it may be silent before its peers declare it dead.
package struct TimeoutStatus: Hashable, Sendable {
  package let length: Duration
  /// The configured timeout, before any adaptation to stalls.
  package let shortest: Duration
  /// The stall that has lengthened the timeout, or nil if the timeout is the configured one.
  package let cause: Stall?

  package init(_ length: Duration, shortest: Duration, cause: Stall?) {
    (self.length, self.shortest, self.cause) = (length, shortest, cause)
  }
}
