// Keeps the cost of pinging bounded however many groups a node has. A host has one lease for all its groups, so a few
// of them, the scouts, find out whether a silent host still answers. The others wait for that result, and then ask at a
// limited rate.

import Base
import Settings

/// What the pings of all groups of a node share.
struct PingBudget: Hashable, Codable, Sendable {
  private var scouts: [WireID] = []
  private var nextSlot = Instant(nanoseconds: .min)
  private var latency: Duration = .zero
  /// How long the first answer of a node took that has never been heard, so that no round trip to it is known.
  private var firstAnswer: Duration = .zero
  /// When an echo was last answered for any group, and when that last blocked a takeover.
  private(set) var echoedAt: Instant?
  private(set) var blockedAt: Instant?
  /// Until when the first echo of a master that has answered ARP may be on its way.
  private(set) var echoDue: Instant?

  static let mostScouts: Int = 16
  /// The time between two paced pings.
  static let spacing: Duration = .microseconds(500)
  /// Paced pings go in batches, so that the agent wakes up less often.
  private static let batch: Duration = .milliseconds(10)

  /// Makes a group a scout if there is room. Whether it is one.
  mutating func enlist(_ group: WireID) -> Bool {
    guard scouts.count < Self.mostScouts else { return false }
    scouts.append(group)
    return true
  }

  mutating func dismiss(where isDone: (WireID) -> Bool) { scouts.removeAll(where: isDone) }

  /// When one more paced ping may be sent.
  mutating func reserve(at now: Instant) -> Instant {
    nextSlot = max(nextSlot, now - Self.batch) + Self.spacing
    guard nextSlot > now else { return now }
    let batch: Int64 = Self.batch.nanoseconds
    return Instant(nanoseconds: (nextSlot.nanoseconds / batch + 1) * batch)
  }

  mutating func noteEcho(askedAt: Instant, isBlocking: Bool, at now: Instant) {
    latency = max(now - askedAt, latency / 2)
    echoedAt = now
    if isBlocking { blockedAt = now }
  }

  /// Records that an echo request has just been sent to a suspect or unheard master.
  ///
  /// - Parameter resolution: The time from the first question to the answer by ARP or neighbour discovery.
  mutating func expectEcho(after resolution: Duration, _ context: Context) {
    firstAnswer = context.suspects.isEmpty ? min(resolution, context.timing.detectionTime()) : .zero
    echoDue = context.now + max(context.roundTrip, firstAnswer) * 5 / 4
  }

  /// How long an answer may take: resolution and echo are a round trip each. `latency` can be shorter than one, since
  /// the reply to an earlier request answers the latest question.
  func timeout(_ context: Context) -> Duration {
    max(Timing.pingTimeout, max(context.roundTrip, firstAnswer) * 3, min(latency * 3, context.timing.detectionTime()))
  }
}
