// A host that has stalled is likely to stall again, so it announces a longer timeout for a while.
// Docs/Design/Detection.md#timeout

import Base
import Settings

/// A sign that this host or its network is slow.
package struct Stall: Hashable, Codable, Sendable {
  package enum Kind: Hashable, Codable, Sendable {
    /// This agent ran late.
    case lateness
    /// This host stood still, and its clock with it.
    case pause
    /// A peer was silent, and then spoke again.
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

  /// The longest first. Each is newer than the one before it, and takes its place when that expires.
  private var demands: [Demand] = []
  /// A stall that begins before this is put down to a start or a reload.
  private var settledAt = Instant(nanoseconds: .min)

  /// keepalived's patience with its defaults. A longer stall is no evidence, since no timeout would have helped.
  package static let longest: Duration = .seconds(3)
  /// How long a stall counts.
  package static let memory: Duration = .seconds(600)
  private static let mostIntervals: Int = 30
  private static let settling: Duration = .seconds(1)

  var demand: Demand? { demands.first }

  /// The longest timeout that some settings allow.
  static func limit(of settings: ClusterSettings) -> Duration {
    let shortest: Duration = settings.timing.lease
    guard settings.timeout == nil, settings.serves(settings.here) else { return shortest }
    // Another router takes over two advertisement intervals after a death at the earliest.
    let routers: [Duration] = settings.ownGroups.compactMap { $0.vrrp.map { $0.interval * 2 - Timing.kernelTick * 2 } }
    return max(shortest, routers.reduce(min(settings.interval * mostIntervals, longest), min))
  }

  mutating func excuseStalls(after change: Instant) { settledAt = change + Self.settling }

  mutating func note(_ stall: Stall, interval: Duration) {
    let needed: Duration = interval + stall.length * 2
    guard stall.length <= Self.longest, stall.end - stall.length >= settledAt, needed > Timing(interval: interval).lease
    else { return }
    // Each change of the timeout is an event and a new rule in the gate, so there are only whole intervals.
    let timeout: Duration = min(interval * Int((needed / interval).rounded(.up)), Self.longest)
    demands.removeAll { $0.timeout <= timeout }
    demands.append(Demand(timeout: timeout, cause: stall))
  }

  mutating func expire(at now: Instant) {
    while let first = demands.first, now - first.cause.end >= Self.memory { demands.removeFirst() }
  }
}

/// How long this node may be silent.
package struct TimeoutStatus: Hashable, Sendable {
  package let length: Duration
  /// The configured one.
  package let shortest: Duration
  /// Nil unless a stall has lengthened it.
  package let cause: Stall?

  package init(_ length: Duration, shortest: Duration, cause: Stall?) {
    (self.length, self.shortest, self.cause) = (length, shortest, cause)
  }
}
