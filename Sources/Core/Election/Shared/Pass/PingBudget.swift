// Keeps the cost of pinging VIPs bounded however many groups a node has. A host has one lease for all its groups, so a
// few groups, the scouts, find out whether a silent host still answers. The others wait for that result, and then ping
// at a limited rate.

import Base
import Settings

/// The rate limit and the latency estimate that all groups of a node share when they ping VIPs.
struct PingBudget: Hashable, Codable, Sendable {
  private var scouts: [WireID] = []
  private var nextSlot = Instant(nanoseconds: .min)
  private var latency: Duration = .zero
  /// How long ARP or neighbour discovery took for a master that was never heard. It substitutes for the unknown round
  /// trip.
  private var firstAnswer: Duration = .zero
  /// When the last echo reply arrived for any group. `blockedAt` is the last time that a reply blocked a takeover.
  private(set) var echoedAt: Instant?
  private(set) var blockedAt: Instant?
  /// The time by which the first echo reply should arrive from a master that has answered ARP.
  private(set) var echoDue: Instant?

  static let mostScouts: Int = 16
  /// The time between two rate-limited pings.
  static let spacing: Duration = .microseconds(500)
  /// Rate-limited pings are sent in batches at this interval, so that the agent wakes up less often.
  private static let batch: Duration = .milliseconds(10)

  /// Adds the group to the scouts, the few groups that may ping at once. Returns false if there are enough scouts.
  mutating func enlist(_ group: WireID) -> Bool {
    guard scouts.count < Self.mostScouts else { return false }
    scouts.append(group)
    return true
  }

  mutating func dismiss(where isDone: (WireID) -> Bool) { scouts.removeAll(where: isDone) }

  /// Reserves a slot for one rate-limited ping, and returns the time at which it may be sent.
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
  /// - Parameter resolution: The time from the first ARP or neighbour discovery request to its reply.
  mutating func expectEcho(after resolution: Duration, _ context: Context) {
    firstAnswer = context.suspects.isEmpty ? min(resolution, context.timing.detectionTime()) : .zero
    echoDue = context.now + max(context.roundTrip, firstAnswer) * 5 / 4
  }

  /// Returns how long to wait for the reply to a ping. Address resolution and the echo take a round trip each.
  /// `latency` can be shorter than a round trip, since the reply to an earlier request also counts for the latest one.
  func timeout(_ context: Context) -> Duration {
    max(Timing.pingTimeout, max(context.roundTrip, firstAnswer) * 3, min(latency * 3, context.timing.detectionTime()))
  }
}
