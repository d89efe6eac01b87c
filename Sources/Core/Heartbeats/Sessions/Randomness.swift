// Random numbers for a node. The node is compiled without knowing its generator's type, so the standard library's
// `random(in:using:)` would run as slow, unspecialised generic code.

extension RandomNumberGenerator {
  /// A number for a challenge; never 0, which stands for none.
  package mutating func nonce() -> UInt64 { max(next(), 1) }

  /// Returns a uniformly distributed random number in the range.
  package mutating func number(in range: ClosedRange<Double>) -> Double {
    AnyGenerator.number(in: range) { next() }
  }
}

private struct AnyGenerator: RandomNumberGenerator {
  let draw: () -> UInt64

  func next() -> UInt64 { draw() }

  static func number(in range: ClosedRange<Double>, draw: () -> UInt64) -> Double {
    withoutActuallyEscaping(draw) { draw in
      var generator = AnyGenerator(draw: draw)
      return Double.random(in: range, using: &generator)
    }
  }
}
