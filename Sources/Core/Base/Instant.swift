// Time as the state machines see it: a point on a clock that never stops or jumps, handed in by the caller.
//
// The daemon hands in CLOCK_BOOTTIME (suspend counts), the simulator whatever it likes. Nothing in this target reads
// a clock. Some instants come from other hosts: a sum that no number holds becomes the nearest one, and never a trap.

/// A point in time, in nanoseconds since an arbitrary origin that is fixed for one run of an agent.
public struct Instant: Hashable, Comparable, Codable, Sendable {
  /// Nanoseconds since the origin.
  public var nanoseconds: Int64

  public init(nanoseconds: Int64) {
    self.nanoseconds = nanoseconds
  }

  public static func < (a: Instant, b: Instant) -> Bool { a.nanoseconds < b.nanoseconds }

  public static func + (instant: Instant, span: Duration) -> Instant {
    Instant(nanoseconds: instant.nanoseconds.addingSaturated(span.nanoseconds))
  }

  public static func - (instant: Instant, span: Duration) -> Instant {
    Instant(nanoseconds: instant.nanoseconds.subtractingSaturated(span.nanoseconds))
  }

  public static func - (later: Instant, earlier: Instant) -> Duration {
    Duration(wholeNanoseconds: later.nanoseconds.subtractingSaturated(earlier.nanoseconds))
  }
}

extension Int64 {
  fileprivate func addingSaturated(_ other: Int64) -> Int64 {
    let (sum, overflow) = addingReportingOverflow(other)
    return overflow ? (other < 0 ? .min : .max) : sum
  }

  fileprivate func subtractingSaturated(_ other: Int64) -> Int64 {
    let (difference, overflow) = subtractingReportingOverflow(other)
    return overflow ? (other < 0 ? .max : .min) : difference
  }
}
