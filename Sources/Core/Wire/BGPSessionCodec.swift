// The blocks on a node's BGP sessions.

import Heartbeats

extension ByteWriter {
  mutating func write(_ sessions: BGPSessionRecord) {
    let flags: UInt8 = (sessions.isRanked ? 1 : 0) | (sessions.isPinned ? 2 : 0)
    write(sessions.established)
    write(sessions.missing)
    write(flags)
  }
}

extension ByteReader {
  /// Whether the block is well-formed.
  mutating func readSessions(into record: inout GroupRecord) -> Bool {
    guard let established = read(UInt8.self), let missing = read(UInt8.self), let flags = read(UInt8.self) else {
      return false
    }
    record.bgpSessions = BGPSessionRecord(
      established: established,
      missing: missing,
      isRanked: flags & 1 != 0,
      isPinned: flags & 2 != 0
    )
    return true
  }

  /// Whether the block is well-formed.
  mutating func readUnrouted(into record: inout GroupRecord) -> Bool {
    guard let unrouted = read(UInt16.self) else { return false }
    record.unrouted = unrouted
    return true
  }
}
