// Outages as blocks of a heartbeat.

import Base
import Heartbeats

extension ByteWriter {
  /// Writes a notice as a block.
  mutating func write(_ notice: OutageNotice) {
    writeBlock((notice.isUncertain ? BlockType.uncertain : .outage).rawValue) { writer in
      writer.write(notice.id)
      writer.write(notice.age)
      writer.write(notice.length ?? -1)
      writer.write(notice.origin)
      writer.write(UInt8(notice.isPlanned ? 1 : 0))
      writer.write(UInt8(notice.groups.count))
      writer.write(UInt8(notice.cause.utf8.count))
      for group in notice.groups { writer.write(group.rawValue) }
      writer.write(contentsOf: notice.cause.utf8)
    }
  }
}

extension ByteReader {
  /// Reads the value of an outage's block; nil when it is cut short, or its times make no sense.
  mutating func readOutage() -> OutageNotice? {
    guard let id = read(UInt64.self), let age = read(Int64.self), let length = read(Int64.self),
      let origin = read(UInt8.self), let flags = read(UInt8.self), let groupCount = read(UInt8.self),
      let causeCount = read(UInt8.self), OutageNotice.spans.contains(age), (-1...age).contains(length),
      remaining >= 4 * Int(groupCount) + Int(causeCount)
    else { return nil }
    let groups: [WireID] = (0..<groupCount).compactMap { _ in read(UInt32.self).map(WireID.init(rawValue:)) }
    let cause: [UInt8] = (0..<causeCount).compactMap { _ in read(UInt8.self) }
    return OutageNotice(
      id: id,
      groups: groups,
      age: age,
      length: length < 0 ? nil : length,
      origin: origin,
      isPlanned: flags & 1 != 0,
      cause: String(decoding: cause, as: UTF8.self)
    )
  }
}
