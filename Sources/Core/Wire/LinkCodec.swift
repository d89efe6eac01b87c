// Link notes as blocks of a heartbeat.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(_ note: LinkNote) {
    writeBlock(BlockType.link.rawValue) { writer in
      writer.write(note.subject.group.rawValue)
      writer.write(note.state.rawValue)
      writer.write(UInt8(note.hosts.count))
      for address in [note.subject.vip] + note.hosts {
        writer.write(address.family.rawValue)
        writer.write(address)
      }
    }
  }
}

extension ByteReader {
  /// Reads the value of a link block; nil if it is cut short or has an unknown state.
  mutating func readLinkNote() -> LinkNote? {
    guard let group = read(UInt32.self), let state = read(UInt8.self).flatMap(LinkNote.State.init(rawValue:)),
      let count = read(UInt8.self), let vip = readFamilyAndAddress()
    else { return nil }
    let hosts: [IPAddress] = (0..<count).compactMap { _ in readFamilyAndAddress() }
    guard hosts.count == Int(count) else { return nil }
    return LinkNote(LinkNote.Subject(group: WireID(rawValue: group), vip: vip), state, hosts: hosts)
  }

  mutating func readFamilyAndAddress() -> IPAddress? {
    guard let family = read(UInt8.self).flatMap(IPAddress.Family.init(rawValue:)) else { return nil }
    return readAddress(family)
  }
}
