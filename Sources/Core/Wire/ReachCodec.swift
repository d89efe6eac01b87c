// Notes about the check of VIPs as blocks of a heartbeat.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(_ note: ReachNote) {
    writeBlock(BlockType.reach.rawValue) { writer in
      writer.write(note.kind.rawValue)
      writer.write(note.group.rawValue)
      writer.write(note.master.rawValue)
      writer.write(note.number)
      writer.write(UInt8(note.addresses.count))
      writer.write(withFamilies: note.addresses)
    }
  }
}

extension ByteReader {
  /// Reads the value of such a block; nil if it is cut short or of an unknown kind.
  mutating func readReachNote() -> ReachNote? {
    guard let kind = read(UInt8.self).flatMap(ReachNote.Kind.init(rawValue:)), let group = read(UInt32.self),
      let master = read(UInt32.self), let number = read(UInt32.self), let count = read(UInt8.self)
    else { return nil }
    let addresses: [IPAddress] = (0..<count).compactMap { _ in readFamilyAndAddress() }
    guard addresses.count == Int(count) else { return nil }
    return ReachNote(
      kind,
      group: WireID(rawValue: group),
      master: WireID(rawValue: master),
      number: number,
      addresses: addresses
    )
  }
}
