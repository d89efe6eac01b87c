// What a busy machine adds to a figure. Threads of the drill that are due every millisecond write down when they did not
// run. For so long nobody else may have run either, and an outage may have lasted longer for it.
//
// So a figure has two ends: what was measured, and what is left of it without that time. Both within the budget: passed.
// Both over it: missed, for the machine does not explain it. One within and one over it: this run has not told.

import Base

/// When threads were due and did not run.
package struct Lateness: Hashable, Sendable {
  /// In order; no two of them overlap.
  package let spans: [Range<Instant>]

  /// - Parameter spans: In any order; time that several have in common counts once.
  package init(_ spans: some Sequence<Range<Instant>> = []) {
    var merged: [Range<Instant>] = []
    for span in spans.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = merged.last, span.lowerBound <= last.upperBound {
        merged[merged.count - 1] = last.lowerBound..<max(last.upperBound, span.upperBound)
      } else {
        merged.append(span)
      }
    }
    self.spans = merged
  }

  /// How much of a stretch of time it was, all in all.
  package func total(in window: Range<Instant>) -> Duration {
    spans.map { $0.clamped(to: window) }.reduce(.zero) { $0 + ($1.upperBound - $1.lowerBound) }
  }

  /// The longest of its parts.
  package var longest: Duration { spans.map { $0.upperBound - $0.lowerBound }.max() ?? .zero }
}

/// A measured time, and what is certain of it.
package struct Reading: Hashable, Sendable {
  /// As the client saw it.
  package let measured: Duration
  /// Without the time in which the machine may have held everybody up.
  package let certain: Duration

  package init(measured: Duration, certain: Duration) {
    self.measured = measured
    self.certain = certain
  }

  /// The longest of some outages.
  ///
  /// - Parameters:
  ///   - outages: From the start of the last attempt that succeeded to the start of the next.
  ///   - lateness: When the client or the machine was late.
  package init(longestOf outages: [Range<Instant>], lateness: Lateness) {
    measured = outages.map { $0.upperBound - $0.lowerBound }.max() ?? .zero
    certain = outages.map { $0.upperBound - $0.lowerBound - lateness.total(in: $0) }.max() ?? .zero
  }

  /// The differences that the client cannot see: it asks once a millisecond, and its timer is that inexact.
  package static let resolution: Duration = .microseconds(250)

  package enum Judgement: Hashable, Sendable {
    /// It kept to what is allowed.
    case passed
    /// It took longer, whatever the machine did.
    case missed
    /// It took longer, and the machine may be the cause.
    case noisy
  }

  /// Holds it to what is allowed.
  package func judgement(allowed: Duration) -> Judgement {
    if measured <= allowed + Self.resolution { return .passed }
    return certain > allowed + Self.resolution ? .missed : .noisy
  }
}

extension Duration {
  /// The duration as people read it, with as many digits as it takes to tell it from another.
  package func readable(besides other: Duration) -> String {
    if self == other || readable != other.readable { return readable }
    let units: [(tenth: Int64, name: String)] = [(100_000, "ms"), (100, "µs")]
    guard let unit = units.first(where: { nanoseconds / $0.tenth != other.nanoseconds / $0.tenth }) else {
      return "\(nanoseconds) ns"
    }
    let tenths = nanoseconds / unit.tenth
    return "\(tenths / 10)\(tenths % 10 == 0 ? "" : ".\(tenths % 10)") \(unit.name)"
  }
}
