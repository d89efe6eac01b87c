// Spans in whole nanoseconds, which is what everything here counts in.

extension Duration {
  /// The duration in whole nanoseconds, rounded towards zero; a span of more than 292 years counts as so many.
  public var nanoseconds: Int64 {
    // Most spans are shorter than nine seconds, and need no division of 128 bits.
    if let attoseconds = Int64(exactly: attoseconds) { return attoseconds / 1_000_000_000 }
    return Int64(clamping: attoseconds / 1_000_000_000)
  }

  /// Like the standard library's operators, without their detour over any kind of integer.
  public static func * (span: Duration, factor: Int) -> Duration {
    Duration(attoseconds: span.attoseconds * Int128(factor))
  }
  public static func / (span: Duration, divisor: Int) -> Duration {
    Duration(attoseconds: span.attoseconds / Int128(divisor))
  }

  /// This duration times a fraction, such as 1.75 intervals.
  public func scaled(by factor: Double) -> Duration {
    let product = Double(nanoseconds) * factor
    return Duration(wholeNanoseconds: product < 0x1p63 ? Int64(max(product, -0x1p63)) : .max)
  }

  /// This duration, doubled so many times, and no longer than a limit.
  public func doubled(_ times: Int, atMost limit: Duration) -> Duration {
    // No limit is so far off that a day, or a nanosecond, needs more doublings, and none overflows.
    min(self * (1 << min(times, 47)), limit)
  }

  /// Like `nanoseconds(_:)`, without the detour over any kind of number.
  public init(wholeNanoseconds: Int64) { self.init(attoseconds: Int128(wholeNanoseconds) * 1_000_000_000) }
}
