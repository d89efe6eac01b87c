// Random numbers are fetched many at a time, and handed out once each.

import System
import Testing

@Test func `no number comes twice, also where the next ones are fetched`() {
  var generator = KernelRandomness()
  let numbers = (0..<1000).map { _ in generator.next() }
  #expect(Set(numbers).count == numbers.count)
}
