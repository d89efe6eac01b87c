// Unpredictable random numbers, fetched from the kernel in batches to save system calls.

import Glibc

/// The kernel's random numbers, fetched many at a time.
package struct KernelRandomness: RandomNumberGenerator {
  private var rest: [UInt64] = []

  package init() {}

  package mutating func next() -> UInt64 {
    if rest.isEmpty { rest = Self.fetch() }
    return rest.popLast() ?? UInt64.random(in: 0...UInt64.max)
  }

  /// As many as the kernel gives without being interrupted (getentropy(3)); none where it has no such call.
  private static func fetch() -> [UInt64] {
    var numbers = [UInt64](repeating: 0, count: 32)
    return getentropy(&numbers, numbers.count * MemoryLayout<UInt64>.size) == 0 ? numbers : []
  }
}
