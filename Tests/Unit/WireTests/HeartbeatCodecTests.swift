// The header and the MAC of a heartbeat: by pinned vectors, and by everything that can be done wrong to a datagram.

import Base
import Foundation
import Heartbeats
import Testing

@testable import Wire

@Test func `a heartbeat without groups has these bytes`() throws {
  let datagram = try codec((7, secret)).encode(example(groups: 0))
  #expect(
    hex(datagram.dropLast(KeyRing.macSize)) == """
      4241544e010706010102030405060708111213142122232431323334353637384142434445464748\
      00000000000051522162636465666768317273747576777881828384000186a00000000000009192\
      000000000000a1a2b1b2b3b4b5b6b7b80102034d
      """
  )
  // HMAC-SHA256 of the bytes above under the key 00 01 … 1f, computed with another implementation.
  #expect(hex(datagram.suffix(KeyRing.macSize)) == "ff694da64ec178f231651b4dbf7c0df39c8f31c30ca78a49d602886a8164dff6")
}

@Test func `the example in the document has these bytes`() throws {
  let name = { (name: String) in WireID(name: name) }
  var web = plainRecord(id: name("web").rawValue)
  (web.effectivePriority, web.reason, web.verdicts) = (200, 2, 0x11)
  web.findings = Findings(verdicts: 0x31, list: name("http disk"))
  var db = plainRecord(id: name("db").rawValue)
  (db.state, db.term, db.priority, db.effectivePriority, db.reason) = (.backup, 7, 150, 150, 3)
  (db.handover, db.handoverPeer, db.cause) = (.request, name("beta"), .preempted)
  var heartbeat = example(groups: 0)
  heartbeat.cluster = fnv1a("example".utf8)
  (heartbeat.sender, heartbeat.receiver, heartbeat.path) = (name("alpha"), name("beta"), 0)
  (heartbeat.sequence, heartbeat.sentAt, heartbeat.echo) = (258, 1_000_000_000_000, 2_000_000_000_000)
  (heartbeat.echoAge, heartbeat.challenge, heartbeat.response) = (98_765, 0, 0)
  (heartbeat.fingerprint, heartbeat.version, heartbeat.loss) = (0x0123_4567_89ab_cdef, Version(0, 1, 0), 2)
  heartbeat.flags = .hearsReceiver
  heartbeat.groups = [web, db]
  #expect(try hex(codec((7, secret)).encode(heartbeat)) == documentedExample())
}

/// The bytes of the worked example in the document, which stand left of the bars.
private func documentedExample() throws -> String {
  let document = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../Docs/Design/WireFormat.md")
  let lines = try String(contentsOf: document, encoding: .utf8).split(separator: "\n")
  let example = lines.drop { $0 != "<!-- example: heartbeat -->" }.dropFirst().prefix { $0.hasPrefix("    ") }
  return example.compactMap { $0.split(separator: "│").first?.filter(\.isHexDigit) }.joined()
}

@Test(arguments: [0, 1, 2, 40]) func `what is encoded is decoded`(groups: Int) throws {
  let codec = try codec((7, secret))
  #expect(try codec.decode(codec.encode(example(groups: groups))) == example(groups: groups))
}

@Test func `every truncation is refused`() throws {
  let codec = try codec((7, secret))
  let datagram = codec.encode(example(groups: 2))
  for count in 0..<datagram.count {
    #expect(throws: HeartbeatCodec.Refusal.self) { try codec.decode(Array(datagram.prefix(count))) }
  }
}

@Test func `every bit flip is refused`() throws {
  let codec = try codec((7, secret))
  let datagram = codec.encode(example(groups: 2))
  for index in datagram.indices {
    for bit in 0..<8 {
      var damaged = datagram
      damaged[index] ^= 1 << bit
      #expect(throws: HeartbeatCodec.Refusal.self) { try codec.decode(damaged) }
    }
  }
}

@Test func `what is appended without the key is refused`() throws {
  let codec = try codec((7, secret))
  let datagram = codec.encode(example())
  #expect(throws: HeartbeatCodec.Refusal.badMAC) { try codec.decode(datagram + [0]) }
  #expect(throws: HeartbeatCodec.Refusal.badMAC) { try codec.decode(datagram + datagram) }
}

@Test func `each refusal has its name`() throws {
  let codec = try codec((7, secret))
  let datagram = codec.encode(example())
  var foreign = datagram
  foreign[0] = 0
  var newer = datagram
  newer[4] = 2
  #expect(throws: HeartbeatCodec.Refusal.truncated) { try codec.decode([]) }
  #expect(throws: HeartbeatCodec.Refusal.foreign) { try codec.decode(foreign) }
  #expect(throws: HeartbeatCodec.Refusal.version) { try codec.decode(newer) }
  #expect(throws: HeartbeatCodec.Refusal.unknownKey) { try codec.decode(example(signedBy: (8, secret))) }
  #expect(throws: HeartbeatCodec.Refusal.badMAC) { try codec.decode(example(signedBy: (7, otherSecret))) }
}

private func example(signedBy key: (UInt8, [UInt8])) throws -> [UInt8] { try codec(key).encode(example()) }

@Test func `a key is rotated without a refusal`() throws {
  let old: (UInt8, [UInt8]) = (1, secret)
  let new: (UInt8, [UInt8]) = (2, otherSecret)
  // Two hosts go through the three steps one after the other; at each moment each believes the other.
  let steps = [[old], [old, new], [new, old], [new]]
  for (here, there) in [(0, 0), (1, 0), (1, 1), (2, 1), (2, 2), (3, 2), (3, 3)] {
    let a = try codec(steps[here])
    let b = try codec(steps[there])
    #expect(try b.decode(a.encode(example())) == example())
    #expect(try a.decode(b.encode(example())) == example())
  }
}

@Test func `a ring wants at least one key, and each id once`() throws {
  #expect(KeyRing([]) == nil)
  let twice = [SharedKey(id: 1, secret: secret), SharedKey(id: 1, secret: otherSecret)].compactMap { $0 }
  #expect(KeyRing(twice) == nil)
}

@Test func `numbers that make no sense are malformed, and those beside them are read`() throws {
  let codec = try codec((7, secret))
  let heartbeat = { (change: (inout Heartbeat) -> Void) in
    var heartbeat = example()
    change(&heartbeat)
    return heartbeat
  }
  let broken = [
    heartbeat { $0.bootID = 0 }, heartbeat { $0.sequence = 0 }, heartbeat { $0.sentAt = -1 },
    heartbeat { $0.sentAt = 1 << 62 }, heartbeat { $0.echo = .min }, heartbeat { $0.echo = 1 << 62 },
    heartbeat { $0.interval = 4_999 }, heartbeat { $0.interval = 60_000_001 },
  ]
  for heartbeat in broken {
    #expect(throws: HeartbeatCodec.Refusal.malformed) { try codec.decode(codec.encode(heartbeat)) }
  }
  let sound = [
    heartbeat { $0.sentAt = 0 }, heartbeat { $0.sentAt = 1 << 62 - 1 }, heartbeat { $0.echo = 0 },
    heartbeat { $0.interval = 5_000 }, heartbeat { $0.interval = 60_000_000 },
  ]
  for heartbeat in sound { #expect(try codec.decode(codec.encode(heartbeat)) == heartbeat) }
}

@Test func `the header can be read without the key, and names what makes a heartbeat special`() throws {
  var heartbeat = example(groups: 2)
  let codec = try codec((7, secret))
  for (response, flags) in [(0, []), (1, []), (0, .obituary)] as [(UInt64, Heartbeat.Flags)] {
    (heartbeat.response, heartbeat.flags) = (response, flags)
    let header = try codec.encode(heartbeat).withUnsafeBytes { bytes in
      try Result { () throws(HeartbeatCodec.Refusal) in try codec.header(of: bytes) }.get()
    }
    #expect(header.cluster == heartbeat.cluster && header.sender == heartbeat.sender)
    #expect(header.receiver == heartbeat.receiver && header.path == heartbeat.path)
    #expect(header.bootID == heartbeat.bootID && header.sequence == heartbeat.sequence)
    #expect(header.isSpecial == (response != 0 || flags == .obituary))
  }
}

@Test func `every heartbeat to a node has its marks, and one to another has not`() throws {
  let heartbeat = example()
  let datagram = try codec((7, secret)).encode(heartbeat)
  func bears(_ marks: [HeartbeatMark]) -> Bool {
    marks.allSatisfy { mark in
      let word = datagram[mark.offset..<mark.offset + 4].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
      return word & mark.mask == mark.value
    }
  }
  #expect(bears(HeartbeatCodec.marks(cluster: heartbeat.cluster, receiver: heartbeat.receiver)))
  #expect(!bears(HeartbeatCodec.marks(cluster: heartbeat.cluster, receiver: heartbeat.sender)))
  #expect(!bears(HeartbeatCodec.marks(cluster: heartbeat.cluster ^ 1 << 40, receiver: heartbeat.receiver)))
}
