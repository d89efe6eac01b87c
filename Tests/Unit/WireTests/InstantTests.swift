// Clock readings that come from other hosts may be anything: reckoning with them must not end the agent.

import Base
import Testing

@Test func `sums and differences of instants stop at the last number there is`() {
  let (first, last) = (Instant(nanoseconds: .min), Instant(nanoseconds: .max))
  let second = Duration.seconds(1)
  #expect(last + second == last)
  #expect(first - second == first)
  #expect(first + .zero - second == first)
  #expect(last - (.zero - second) == last)
  #expect(last - first == Duration(wholeNanoseconds: .max))
  #expect(first - last == Duration(wholeNanoseconds: .min))
  #expect(Instant(nanoseconds: 5) + second - Instant(nanoseconds: 5) == second)
}

@Test func `a span that is too long counts as the longest`() {
  let age = Duration.seconds(1 << 62)
  #expect(age.nanoseconds == .max)
  #expect((.zero - age).nanoseconds == .min)
  #expect(Duration.seconds(10_000_000).nanoseconds == 10_000_000_000_000_000)
  #expect(Duration(wholeNanoseconds: .max).scaled(by: 2).nanoseconds == .max)
  #expect(Duration(wholeNanoseconds: .min).scaled(by: 2).nanoseconds == .min)
  #expect(Duration.seconds(2).scaled(by: 1.5) == .seconds(3))
}
