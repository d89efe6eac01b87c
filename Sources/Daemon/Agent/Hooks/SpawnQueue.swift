// Limits how many hooks are being spawned at a time: a thousand at once would each take seconds to start, and time out.
// Running hooks do not count towards the limit.

struct SpawnQueue<Name: Hashable> {
  private var waiting: ArraySlice<Name> = []
  private var starting: Set<Name> = []

  /// How many are being started at a time.
  static var width: Int { 8 }

  mutating func join(_ name: Name) { waiting.append(name) }

  /// Whose turn it is; nil while enough others are starting.
  mutating func next() -> Name? { starting.count < Self.width ? waiting.popFirst() : nil }

  mutating func noteStarting(_ name: Name) { starting.insert(name) }

  /// Makes room, whether the program runs now or never will.
  mutating func leave(_ name: Name) { starting.remove(name) }
}
