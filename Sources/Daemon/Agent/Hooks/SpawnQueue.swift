// When a thousand groups move, a thousand programs are to be started. All at once, each of them would take seconds for that, and be given
// up. So a few are being started at a time. Those that run keep nobody waiting.

/// Who waits to start a program.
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
