// Computes when a probe's attempts start.
//
// Each probe has a fixed grid of times, one interval apart. An attempt starts at its grid time plus a random jitter of
// up to a tenth of the interval, which spreads the probes without drift. The jitter is aligned to ticks that all probes
// share, so that a thousand attempts a second wake the thread only a hundred times. While there are fewer equal results
// in a row than `rise` or `fall` requires, the next attempt follows after `fast-interval` instead, and then the probe
// returns to its grid. Docs/Reference/Probes.md has the keys; `DetectionBound` computes the resulting detection time.

import Base

/// The schedule of one probe. Times are monotonic, with any origin.
package struct ProbeSchedule: Hashable, Sendable {
  /// The maximum random delay of an attempt, as a fraction of the interval.
  package static let jitter = 0.1
  /// Attempts start at multiples of this time if the jitter allows it, which it always does at intervals of 100 ms or
  /// more.
  package static let tick = Duration.milliseconds(10)

  private let interval: Duration
  private let fastInterval: Duration
  private let jitter: Double
  private let rise: Int
  private let fall: Int
  /// The time from which the regular attempts are spaced at whole intervals.
  private let origin: Duration
  /// The number of consecutive successes (if `isHealthy`) or consecutive failures.
  private var run = 0
  private var isHealthy = false

  /// - Parameters:
  ///   - start: The time of the first attempt, which is made at once.
  ///   - phase: The fraction of an interval (0 to 1) after which the grid begins.
  package init(_ specification: ProbeSpecification, start: Duration, phase: Double) {
    interval = specification.interval
    fastInterval = specification.fastInterval ?? specification.interval
    jitter = Self.jitter(of: specification)
    rise = specification.rise
    fall = specification.fall
    origin = start + interval.scaled(by: min(max(phase, 0), 1))
  }

  /// Returns the jitter as a fraction of the interval. Role probes have none, to notice a role change within one
  /// interval.
  static func jitter(of probe: ProbeSpecification) -> Double { probe.kind.asksRole ? 0 : jitter }

  /// Whether the current run of successes is still shorter than `rise`, or the run of failures shorter than `fall`.
  package var isChanging: Bool { run > 0 && run < (isHealthy ? rise : fall) }

  package mutating func note(isSuccess: Bool) {
    run = run > 0 && isHealthy == isSuccess ? run + 1 : 1
    isHealthy = isSuccess
  }

  /// Returns to the regular interval until the next result is noted.
  package mutating func endRun() { run = 0 }

  /// Returns the start time of the next regular attempt, with jitter. Missed intervals are skipped.
  ///
  /// - Parameter luck: A random number from 0 to 1.
  package func next(after now: Duration, luck: Double) -> Duration {
    let (now, origin, interval) = (now.nanoseconds, origin.nanoseconds, interval.nanoseconds)
    let line = now < origin ? origin : origin + ((now - origin) / interval + 1) * interval
    let room = Double(interval) * jitter
    let luck = min(max(luck, 0), 1)
    let tick = Self.tick.nanoseconds
    let first = (line + tick - 1) / tick
    let count = (line + Int64(room)) / tick - first + 1
    guard count > 0 else { return .nanoseconds(line + Int64(room * luck)) }
    return .nanoseconds((first + min(Int64(Double(count) * luck), count - 1)) * tick)
  }

  /// Returns `attempt` plus `fast-interval` while `rise` or `fall` is being counted, or nil if the regular schedule
  /// applies.
  package func hurried(after attempt: Duration) -> Duration? {
    isChanging && fastInterval < interval ? attempt + fastInterval : nil
  }
}

/// The worst-case time from a failure of the service to a failing verdict.
///
/// The service may fail right after a successful attempt. The next attempt starts one interval plus jitter later. Then
/// `fall` attempts must fail, the later ones at `fast-interval`, and none starts before the previous one has ended.
/// Each may also be queued behind the concurrency limit. A queued attempt may miss its grid time, so each then adds
/// jitter.
package struct DetectionBound: Hashable, Sendable {
  /// The detection time if the service refuses, closes or answers wrongly without delay.
  package let error: Duration
  /// The detection time if the service stops answering, so that each attempt times out.
  package let hang: Duration

  /// - Parameter wait: The longest time that an attempt is queued behind the concurrency limit; see `ProbeLoad`.
  package init(_ probe: ProbeSpecification, wait: Duration = .zero) {
    let jittered = probe.interval.scaled(by: 1 + ProbeSchedule.jitter(of: probe))
    let pace = probe.fastInterval ?? (wait > .zero ? jittered : probe.interval)
    let further = probe.fall - 1
    error = jittered + wait + (pace + wait) * further + probe.debounce
    hang = jittered + wait + (max(pace, probe.timeout) + wait) * further + probe.timeout + probe.debounce
  }
}

/// The queueing delay that the limit on concurrent attempts can cause for a host's probes.
package struct ProbeLoad: Hashable, Sendable {
  /// The default limit on concurrent attempts. It is high enough that no attempt waits while services answer, and low
  /// enough that a thousand hanging services do not hold a thousand connections.
  package static let defaultAtOnce = 64
  /// The longest time that an attempt can be queued behind the concurrency limit.
  package let longestWait: Duration

  /// - Parameter atOnce: The limit on concurrent attempts.
  package init(_ probes: some Collection<ProbeSpecification>, atOnce: Int) {
    // The queue is FIFO and holds each probe at most once, so at worst all other probes run first, each to its timeout.
    let excess = max(probes.count - atOnce, 0)
    let rounds = (excess + atOnce - 1) / max(atOnce, 1)
    longestWait = (probes.map(\.timeout).max() ?? .zero) * rounds
  }
}
