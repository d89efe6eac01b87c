// How long something took, so many times that only the distribution can be kept.

import Base

/// A distribution of time spans. Taking one costs a few additions and no memory.
///
/// The buckets are the same for everything: each reaches twice as far as the one before, from 100 µs to 13 s.
package struct Histogram: Sendable {
  /// The number of buckets. Samples above the last one appear only in `count`.
  package static let size = 18

  private var buckets = InlineArray<18, UInt64>(repeating: 0)
  package private(set) var count: UInt64 = 0
  package private(set) var sum: Duration = .zero

  package init() {}

  /// The longest span that a bucket takes.
  private static func bound(of bucket: Int) -> Duration { .microseconds(100 << bucket) }

  /// Takes a span. A negative one, of a timer that fired early, counts as none.
  package mutating func note(_ span: Duration) {
    let span = max(span, .zero)
    count += 1
    sum += span
    let bucket = Self.bucket(of: span)
    if bucket < Self.size { buckets[bucket] += 1 }
  }

  /// The bucket of a span, by how often its first bound has to be doubled to reach it.
  private static func bucket(of span: Duration) -> Int {
    let last = UInt64(max(span.nanoseconds - 1, 0)) / 100_000
    return UInt64.bitWidth - last.leadingZeroBitCount
  }

  /// For the bound of each bucket, how many spans were no longer than that.
  package var cumulative: [(bound: Duration, count: UInt64)] {
    var count: UInt64 = 0
    return (0..<Self.size).map { bucket in
      count += buckets[bucket]
      return (Self.bound(of: bucket), count)
    }
  }
}
