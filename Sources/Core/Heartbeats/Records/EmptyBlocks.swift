// An empty block has no value: its presence sets one field of a group's record.

extension GroupRecord {
  /// The table of empty blocks. It is an inlined function because the compiler then resolves the key paths. From an
  /// array, they would cost about a microsecond for each record of each heartbeat.
  @inline(__always)
  private static func forEachEmptyBlock(_ visit: (BlockType, WritableKeyPath<GroupRecord, Bool>) -> Void) {
    visit(.held, \.holdsFailback)
    visit(.manual, \.awaitsOperator)
    visit(.lastMaster, \.namesLastMaster)
    visit(.anycast, \.isAnycast)
    visit(.awaitsReturn, \.awaitsReturn)
    visit(.awaitsCloud, \.awaitsCloud)
    visit(.restarting, \.isRestarting)
    visit(.full, \.isFull)
    visit(.noEvidence, \.lacksEvidence)
    visit(.fenced, \.isFenced)
    visit(.arriving, \.isArriving)
  }

  /// The record's empty blocks, with one bit for each type's number. Setting the bit of any other type has no effect.
  package var emptyBlocks: UInt128 {
    get {
      var bits: UInt128 = 0
      Self.forEachEmptyBlock { if self[keyPath: $1] { bits |= $0.bit } }
      return bits
    }
    set { Self.forEachEmptyBlock { self[keyPath: $1] = newValue & $0.bit != 0 } }
  }
}
