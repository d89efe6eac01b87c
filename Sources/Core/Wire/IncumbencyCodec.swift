// The blocks by which a master keeps its place.

import Heartbeats

extension ByteWriter {
  mutating func writeIncumbency(of record: GroupRecord, empty: UInt128) {
    if let term = record.resumes { writeBlock(BlockType.resumes.rawValue) { $0.write(term) } }
    if let term = record.lastingSince { writeBlock(BlockType.lasting.rawValue) { $0.write(term) } }
    if let service = record.servesOn {
      writeBlock(BlockType.servesOn.rawValue) { $0.write(UInt8(service.hadTraffic ? 1 : 0)) }
    }
    writeEmptyBlock(.fenced, ifIn: empty)
    if let reception = record.reception {
      let flags: UInt8 = (reception.hadTraffic ? 1 : 0) | (reception.isUnreached ? 2 : 0) | (reception.isDeaf ? 4 : 0)
      writeBlock(BlockType.reception.rawValue) { $0.write(contentsOf: [flags, reception.announcements]) }
    }
    if let term = record.hooklessTerm { writeBlock(BlockType.hookless.rawValue) { $0.write(term) } }
  }
}

extension ByteReader {
  /// Returns whether the block is well-formed.
  mutating func readIncumbency(_ type: BlockType, into record: inout GroupRecord) -> Bool {
    switch type {
    case .servesOn:
      guard let flags = read(UInt8.self) else { return false }
      record.servesOn = UnbrokenService(hadTraffic: flags & 1 != 0)
    case .reception:
      guard let flags = read(UInt8.self), let rounds = read(UInt8.self) else { return false }
      record.reception = Reception(
        hadTraffic: flags & 1 != 0,
        isUnreached: flags & 2 != 0,
        isDeaf: flags & 4 != 0,
        announcements: rounds
      )
    case .hookless:
      guard let term = read(UInt64.self) else { return false }
      record.hooklessTerm = term
    default:
      guard let term = read(UInt64.self) else { return false }
      if type == .resumes { record.resumes = term } else { record.lastingSince = term }
    }
    return true
  }
}
