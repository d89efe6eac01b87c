// Notes about the check of VIPs in heartbeats.

import Base
import Heartbeats
import Testing

@testable import Wire

@Test(arguments: ReachNote.Kind.allCases)
func `five of the longest notes about VIPs arrive whole, in a datagram that every path carries`(kind: ReachNote.Kind)
  throws
{
  var heartbeat = example(groups: 1)
  heartbeat.groups = []
  let addresses = [IPAddress(v6: 0xfd << 120 | 100), IPAddress(v6: 0xfd << 120 | 1)]
  let note = ReachNote(
    kind,
    group: WireID(name: "web"),
    master: WireID(name: "alpha"),
    number: .max,
    addresses: addresses
  )
  heartbeat.reachNotes = Array(repeating: note, count: 5)
  let coder = try codec((7, secret))
  let bytes = coder.encode(heartbeat)
  #expect(try coder.decode(bytes) == heartbeat)
  #expect(bytes.count == heartbeat.encodedSize)
  #expect(bytes.count <= Heartbeat.safeSize)
}

@Test(arguments: [(UInt8(0), 13, UInt8(0)), (10, 14, 0), (4, 14, 1)])
func `a note about VIPs that is cut short or of a later kind is left out`(kind: UInt8, length: Int, addresses: UInt8) {
  var value = [UInt8](repeating: 0, count: length)
  (value[0], value[length - 1]) = (kind, addresses)
  let note = value.withUnsafeBytes { bytes in
    var reader = ByteReader(bytes)
    return reader.readReachNote()
  }
  #expect(note == nil)
}
