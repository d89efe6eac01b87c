// The block that describes a node's database. All its fields have fixed places, and 0 stands for none.

import Base
import Health
import Heartbeats

extension ByteWriter {
  mutating func write(_ record: RoleRecord) {
    write(record.role.rawValue)
    write(UInt8((record.isReplicating ? 1 : 0) | (record.isForced ? 2 : 0) | (record.hasServed ? 4 : 0)))
    for number in [record.tenure, record.supersedes, record.supersededBy?.rawValue, record.forces?.rawValue] {
      write(number ?? 0)
    }
    let (kind, first, second): (UInt8, UInt64, UInt64) =
      switch record.history {
      case nil: (0, 0, 0)
      case .timeline(let timeline, let system): (1, UInt64(timeline), system)
      case .replicationID(let id, let origin): (2, id, origin ?? 0)
      }
    write(kind)
    write(first)
    write(second)
  }
}

extension ByteReader {
  /// Nil when it is cut short. A role or a history from a newer version reads as unknown.
  mutating func readRole() -> RoleRecord? {
    guard let role = read(UInt8.self), let flags = read(UInt8.self), let tenure = read(UInt32.self),
      let supersedes = read(UInt32.self), let supersededBy = read(UInt32.self), let forces = read(UInt32.self),
      let kind = read(UInt8.self), let first = read(UInt64.self), let second = read(UInt64.self)
    else { return nil }
    var record = RoleRecord(role: RoleRecord.Role(rawValue: role) ?? .unknown)
    (record.isReplicating, record.isForced, record.hasServed) = (flags & 1 != 0, flags & 2 != 0, flags & 4 != 0)
    (record.tenure, record.supersedes) = (tenure == 0 ? nil : tenure, supersedes == 0 ? nil : supersedes)
    record.supersededBy = supersededBy == 0 ? nil : WireID(rawValue: supersededBy)
    record.forces = forces == 0 ? nil : WireID(rawValue: forces)
    if kind == 1 { record.history = .timeline(UInt32(clamping: first), system: second) }
    if kind == 2 { record.history = .replicationID(first, promotedFrom: second == 0 ? nil : second) }
    return record
  }
}
