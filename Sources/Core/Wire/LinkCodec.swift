// Link notes as blocks of a heartbeat.

import Base
import Heartbeats

extension ByteWriter {
  mutating func write(_ note: LinkNote) {
    writeBlock(BlockType.link.rawValue) { writer in
      writer.write(note.subject.group.rawValue)
      writer.write(note.state.rawValue)
      writer.write(UInt8(note.hosts.count))
      writer.write(withFamilies: [note.subject.vip] + note.hosts)
      guard let details = note.details else { return }
      writer.write(UInt8(details.isUnchecked ? 1 : 0))
      writer.write(contentsOf: (details.answerer ?? HardwareAddress.zero).bytes)
      writer.write(UInt8(details.refused.count))
      writer.write(withFamilies: details.refused)
    }
  }

  mutating func write(withFamilies addresses: [IPAddress]) {
    for address in addresses {
      write(address.family.rawValue)
      write(address)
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
    let subject = LinkNote.Subject(group: WireID(rawValue: group), vip: vip)
    return LinkNote(subject, state, hosts: hosts, details: readLinkDetails())
  }

  private mutating func readLinkDetails() -> LinkNote.Details? {
    guard let flags = read(UInt8.self), let mac = HardwareAddress(bytes: (0..<6).compactMap { _ in read(UInt8.self) }),
      let count = read(UInt8.self)
    else { return nil }
    var details = LinkNote.Details()
    details.isUnchecked = flags & 1 != 0
    details.answerer = mac == HardwareAddress.zero ? nil : mac
    details.refused = (0..<count).compactMap { _ in readFamilyAndAddress() }
    return details.refused.count == Int(count) ? details : nil
  }

  mutating func readFamilyAndAddress() -> IPAddress? {
    guard let family = read(UInt8.self).flatMap(IPAddress.Family.init(rawValue:)) else { return nil }
    return readAddress(family)
  }
}
