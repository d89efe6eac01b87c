// The blocks by which a master keeps its place.

import Heartbeats

extension ByteWriter {
  mutating func writeIncumbency(of record: GroupRecord) {
    if let term = record.resumes { writeBlock(BlockType.resumes.rawValue) { $0.write(term) } }
    if let term = record.lastingSince { writeBlock(BlockType.lasting.rawValue) { $0.write(term) } }
    if let service = record.servesOn {
      writeBlock(BlockType.servesOn.rawValue) { $0.write(UInt8(service.hadTraffic ? 1 : 0)) }
    }
    if record.isFenced { writeBlock(BlockType.fenced.rawValue) { _ in } }
  }
}

extension ByteReader {
  /// Returns whether the block is well-formed.
  mutating func readIncumbency(_ type: BlockType, into record: inout GroupRecord) -> Bool {
    switch type {
    case .fenced: record.isFenced = true
    case .servesOn:
      guard let flags = read(UInt8.self) else { return false }
      record.servesOn = UnbrokenService(hadTraffic: flags & 1 != 0)
    default:
      guard let term = read(UInt64.self) else { return false }
      if type == .resumes { record.resumes = term } else { record.lastingSince = term }
    }
    return true
  }
}
