// Limits how many hooks are being spawned at a time: a thousand at once would each take seconds to start, and time out.
// Running hooks do not count towards the limit.

struct SpawnQueue<Name: Hashable> {
  private var waiting: ArraySlice<Name> = []
  private var starting: Set<Name> = []

  /// The most hooks that may be spawning at the same time.
  static var width: Int { 8 }

  mutating func join(_ name: Name) { waiting.append(name) }

  /// Returns the next queue that may spawn a hook, or nil while the limit is reached.
  mutating func next() -> Name? { starting.count < Self.width ? waiting.popFirst() : nil }

  mutating func noteStarting(_ name: Name) { starting.insert(name) }

  /// Frees a spawn slot, whether the program has started or failed to start.
  mutating func leave(_ name: Name) { starting.remove(name) }
}
