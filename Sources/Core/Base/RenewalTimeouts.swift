// A packet that renews a lease cannot carry a timeout: it selects one of the gate's rules, and the rule has it.

/// The timeouts that the gate has rules for, the longest first.
///
/// The first ones are a tick apart, so a renewal that is a little late gets exactly what a transaction would give it.
/// All of them cover about a quarter of the lease.
package struct RenewalTimeouts: Hashable, Sendable {
  /// How many there are at most, and how many of the steps between them are one tick.
  private static let most: Int = 12
  private static let fineSteps: Int = 5

  private let tick: Duration
  private let longestTicks: Int
  private let coarseTicks: Int

  /// - Parameters:
  ///   - longest: What the kernel is asked for when no time has passed since the decision.
  ///   - tick: What the kernel counts in.
  package init(longest: Duration, tick: Duration) {
    self.tick = tick
    longestTicks = Int(longest.nanoseconds / 1_000_000 * 1_000_000 / tick.nanoseconds)
    coarseTicks = max(longestTicks / 44, 1)
  }

  package var all: [Duration] { (0..<Self.most).compactMap(timeout(at:)) }

  /// The longest one that does not exceed this time, and its position. Nil if there is none, or if it would cut the
  /// lease short by more than a step.
  package func longest(within time: Duration) -> (position: Int, timeout: Duration)? {
    guard time < tick * (longestTicks + 1) else { return nil }
    for position in 0..<Self.most {
      if let timeout = timeout(at: position), timeout <= time { return (position, timeout) }
    }
    return nil
  }

  private func timeout(at position: Int) -> Duration? {
    let ticks: Int = longestTicks - min(position, Self.fineSteps) - max(position - Self.fineSteps, 0) * coarseTicks
    guard ticks > 0 else { return nil }
    // The kernel takes whole milliseconds and rounds them down to ticks, so rounding up here gives it just these ticks.
    return .milliseconds(((tick * ticks).nanoseconds + 999_999) / 1_000_000)
  }
}
