// Records and their blocks: what they look like, what a later version may make of them, and what is no heartbeat any more.

import Base
import Health
import Heartbeats
import Testing

@testable import Wire

/// What stands between header and MAC.
private func blocks(of records: [GroupRecord]) throws -> [UInt8] {
  var heartbeat = example(groups: 0)
  heartbeat.groups = records
  return try Array(codec((7, secret)).encode(heartbeat).dropLast(KeyRing.macSize).dropFirst(headerSize))
}

/// Reads bytes as what stands between header and MAC.
private func read(_ blocks: [UInt8]) throws -> [GroupRecord] {
  let codec = try codec((7, secret))
  let header = codec.encode(example(groups: 0)).prefix(headerSize)
  return try codec.decode(signed(header + blocks, codec)).groups
}

private let headerSize = Heartbeat.emptySize - KeyRing.macSize

private func block(_ type: UInt8, _ value: [UInt8]) -> [UInt8] {
  [type, UInt8(value.count >> 8), UInt8(value.count & 0xff)] + value
}

/// What a plain record says behind its block's type and length.
private let plain: [UInt8] = [0xc1, 0xc2, 0xc3, 0, 2, 1, 200, 140, 0, 0, 0, 0, 0, 0, 0, 42, 8]
private let handover: [UInt8] = [0xd1, 0xd2, 0xd3, 0xd4, 3, 5]
private let verdicts: [UInt8] = [0x21, 3]
private let findings: [UInt8] = [0xf1, 0xf2, 0xf3, 0xf4, 0xe8, 0xe7, 0xe6, 0xe5, 0xe4, 0xe3, 0xe2, 0xe1]
private let service: [UInt8] = [0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17, 0x18]
private let lacking: [UInt8] = [1, 2]
/// A drain of term 41 with 30 s left and its connections not counted, up to the number of its links; and one link.
private let drain: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 41, 0, 0, 0, 30, 0xff, 0xff, 0xff, 0xff]
private let link: [UInt8] = [4, 1, 2, 3, 4, 2, 0, 0, 0, 0, 9]
/// What no version has said yet.
private let unknown = block(200, [1, 2, 3]) + block(255, [])

@Test func `a record is a block, and what only some say is a block in it`() throws {
  #expect(try blocks(of: [plainRecord()]) == block(1, plain))
  let full = block(
    1,
    plain + block(2, handover) + block(3, verdicts) + block(4, findings) + block(5, service) + block(8, lacking)
  )
  #expect(try blocks(of: [fullRecord(), plainRecord()]) == full + block(1, plain))
  #expect(try read(full + block(1, plain)) == [fullRecord(), plainRecord()])
}

@Test(
  arguments: [
    (\.isEligible, 1), (\.isClaiming, 2), (\.hearsClaim, 4), (\.hasYielded, 8), (\.grants, 16), (\.votes, 32),
    (\.hearsMaster, 64), (\.forwards, 128),
  ]
    as [(WritableKeyPath<GroupRecord, Bool> & Sendable, UInt8)]
)
func `each flag of a record is one bit`(flag: WritableKeyPath<GroupRecord, Bool> & Sendable, bit: UInt8) throws {
  var record = plainRecord()
  record.isEligible = false
  record[keyPath: flag] = true
  #expect(try blocks(of: [record])[3 + 5] == bit)
  #expect(try read(blocks(of: [record])) == [record])
}

@Test func `addresses are spans of one family each, up to what is no family`() throws {
  var record = plainRecord()
  record.addresses = AddressSpans(of: [IPAddress(v4: 0x0102_0304), IPAddress(v4: 0x0102_0305), IPAddress(v6: 7)])
  record.leaving = AddressSpans(of: [IPAddress(v4: 0x0102_0305)])
  let zeros = [UInt8](repeating: 0, count: 15)
  let spans: [UInt8] = [4, 1, 2, 3, 4, 1, 2, 3, 5, 6] + zeros + [7] + zeros + [7]
  let leaving: [UInt8] = [4, 1, 2, 3, 5, 1, 2, 3, 5]
  #expect(try blocks(of: [record]) == block(1, plain + block(6, spans) + block(7, leaving)))
  #expect(record.encodedSize == 3 + plain.count + 3 + spans.count + 3 + leaving.count)
  #expect(try read(block(1, plain + block(6, spans + [9, 9]) + block(7, leaving))) == [record])
}

@Test func `a drain names a VIP and a MAC address for each link`() throws {
  let mac: HardwareAddress = try #require(HardwareAddress("02:00:00:00:00:09"))
  var record: GroupRecord = plainRecord()
  let links: [DrainRecord.Link] = [DrainRecord.Link(address: IPAddress(v4: 0x0102_0304), mac: mac)]
  record.drain = DrainRecord(term: 41, secondsLeft: 30, connections: nil, links: links)
  let value: [UInt8] = drain + [1] + link
  #expect(try blocks(of: [record]) == block(1, plain + block(11, value)))
  #expect(try read(block(1, plain + block(11, value + [9]))) == [record])
  record.drain?.isDefault = true
  #expect(try blocks(of: [record]) == block(1, plain + block(76, value)))
  record.drain?.connections = 0
  record.drain?.links.append(DrainRecord.Link(address: IPAddress(v6: 7), mac: mac))
  #expect(try read(blocks(of: [record])) == [record])
  #expect(try blocks(of: [record]).count == record.encodedSize)
}

@Test func `a drain that is cut short, has too many links or names no host is malformed`() {
  let many: [UInt8] = Array(repeatElement(link, count: 9).joined())
  let multicast: [UInt8] = [1, 4, 1, 2, 3, 4, 1, 0, 0, 0, 0, 9]
  let rests: [[UInt8]] = [[], [2] + link, [1] + Array(link.dropLast()), [9] + many, multicast]
  for rest in rests {
    let bytes: [UInt8] = block(1, plain + block(11, drain + rest))
    #expect(throws: HeartbeatCodec.Refusal.malformed, "\(rest)") { try read(bytes) }
  }
}

@Test func `the digest of the addresses and a held failback are blocks of their own`() throws {
  var record: GroupRecord = plainRecord()
  (record.addressDigest, record.holdsFailback) = (0x1112_1314_1516_1718, true)
  let bytes: [UInt8] = block(1, plain + block(12, service) + block(13, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(12, [1]))) }
}

@Test func `what keeps a master in its place has blocks of its own`() throws {
  var record = plainRecord()
  (record.resumes, record.lastingSince) = (0x1112_1314_1516_1718, 0x1112_1314_1516_1718)
  (record.servesOn, record.isFenced) = (UnbrokenService(hadTraffic: true), true)
  let bytes: [UInt8] = block(1, plain + block(51, service) + block(52, service) + block(54, [1]) + block(56, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  for type: UInt8 in [51, 52, 54] {
    #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(type, []))) }
  }
}

@Test func `missing sessions and manual moves are blocks of their own`() throws {
  var record: GroupRecord = plainRecord()
  (record.unrouted, record.awaitsOperator, record.namesLastMaster) = (0x0102, true, true)
  let bytes: [UInt8] = block(1, plain + block(32, lacking) + block(33, []) + block(34, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(32, [1]))) }
}

@Test func `the lists of manual nodes are a block of their own`() throws {
  var record = plainRecord()
  record.handoverOnly = HandoverOnlyRecord(
    list: HandoverOnlyList(term: 7, revision: 2, nodes: [WireID(rawValue: 9)]),
    file: []
  )
  let stamp: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 2]
  let bytes: [UInt8] = block(1, plain + block(53, stamp + [1, 0, 0, 0, 9, 0]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  let tooMany: [UInt8] = [17] + [UInt8](repeating: 0, count: 69)
  for lists in [[0], [0, 1, 9], tooMany] {
    #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(53, stamp + lists))) }
  }
}

@Test(arguments: [true, false])
func `the count of sessions is a block of its own`(isRanked: Bool) throws {
  var record = plainRecord()
  record.bgpSessions = BGPSessionRecord(established: 3, missing: 4, isRanked: isRanked, isPinned: !isRanked)
  let bytes: [UInt8] = block(1, plain + block(55, [3, 4, isRanked ? 1 : 2]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(55, [3, 4]))) }
}

@Test func `waiting for the cloud is a block of its own`() throws {
  var record = plainRecord()
  record.awaitsCloud = true
  let bytes: [UInt8] = block(1, plain + block(43, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `a restart, a claim to keep and a damped failback are blocks of their own`() throws {
  var record = plainRecord()
  (record.isRestarting, record.keeping, record.dampedSeconds) = (
    true, KeepingRecord(lastTerm: 7, isEntitled: true), 258
  )
  record.keeping?.isLastResort = true
  let bytes: [UInt8] = block(1, plain + block(48, []) + block(49, [0, 0, 0, 0, 0, 0, 0, 7, 3]) + block(50, [1, 2]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(49, [7]))) }
}

@Test func `stand-ins are not sent in the block that earlier releases read as VIPs`() throws {
  var record = plainRecord()
  (record.addresses, record.hasStandIns) = (AddressSpans(of: [IPAddress(v4: 0x0101_0101)]), true)
  let bytes: [UInt8] = block(1, plain + block(58, [4, 1, 1, 1, 1, 1, 1, 1, 1]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `anycast is a block of its own`() throws {
  var record: GroupRecord = plainRecord()
  record.isAnycast = true
  let bytes: [UInt8] = block(1, plain + block(40, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `the question and the answer of a recheck are blocks of their own`() throws {
  var record: GroupRecord = plainRecord()
  (record.recheck, record.rechecked) = (0x0101_0101, 0x0202_0202)
  let bytes: [UInt8] = block(1, plain + block(45, [1, 1, 1, 1]) + block(46, [2, 2, 2, 2]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(45, [1]))) }
}

@Test func `why a drain fails travels as printable text`() throws {
  var record: GroupRecord = plainRecord()
  record.forwardingFault = DrainCause("a\n")
  record.drainLoss = DrainLoss(connections: 7, cause: DrainCause("b"))
  let loss: [UInt8] = block(20, [0, 0, 0, 7, 1, 0x62])
  let bytes: [UInt8] = block(1, plain + block(19, [2, 0x61, 0x3f]) + loss)
  #expect(try blocks(of: [record]) == bytes && record.encodedSize == bytes.count)
  #expect(try read(block(1, plain + block(19, [2, 0x61, 0x1b]) + loss)) == [record])
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(1, plain + block(19, [2, 0x61]))) }
}

// MARK: Later versions

@Test func `blocks that this version does not know are skipped, wherever they are`() throws {
  let record = block(
    1,
    plain + unknown + block(2, handover) + unknown + block(3, verdicts) + unknown + block(4, findings) + unknown
      + block(5, service) + unknown + block(8, lacking)
  )
  #expect(try read(unknown + record + unknown + block(1, plain) + unknown) == [fullRecord(), plainRecord()])
  #expect(try read(unknown) == [])
}

@Test func `a value that is longer than this version knows is read as far as it does`() throws {
  let longVerdicts = verdicts + [UInt8](repeating: 0, count: 6) + [0x11]
  let record =
    plain + block(2, handover + [9]) + block(3, longVerdicts) + block(4, findings + [0x11, 0x11])
    + block(5, service + [1]) + block(8, lacking + [1])
  #expect(try read(block(1, record)) == [fullRecord()])
}

@Test func `a cause of a later version does not void the heartbeat`() throws {
  let record = try read(block(1, plain + block(2, [0xd1, 0xd2, 0xd3, 0xd4, 3, 99]))).first
  #expect(record?.handover == .offer && record?.cause == .operator)
}

// MARK: What is malformed

@Test(
  arguments: [
    ("a type without a length", [1]),
    ("half a length", [1, 0]),
    ("a value that is cut short", block(200, [1, 2, 3]).dropLast()),
    ("a value of more bytes than a datagram has", [200, 0xff, 0xff]),
    ("a record that is too short", block(1, plain.dropLast())),
    ("a block in a record that is cut short", block(1, plain + [200, 0, 1])),
    ("a block that reaches out of its record", block(1, plain + [200, 0, 3]) + [0, 0, 0]),
    ("a record in a record", block(1, plain + block(1, plain))),
    ("a state that is none", block(1, plain[..<4] + [9] + plain[5...])),
    ("a phase that is none", block(1, plain + block(2, [1, 2, 3, 4, 9, 0]))),
    ("a handover without a phase", block(1, plain + block(2, [1, 2, 3, 4, 0, 0]))),
    ("half a handover", block(1, plain + block(2, handover.dropLast()))),
    ("two handovers", block(1, plain + block(2, handover) + block(2, handover))),
    ("verdicts on nothing", block(1, plain + block(3, []))),
    ("verdicts twice", block(1, plain + block(3, [0]) + block(3, verdicts))),
    ("findings of nothing", block(1, plain + block(4, [1, 2, 3, 4]))),
    ("addresses that are none", block(1, plain + block(6, [9]))),
    ("a span that ends before it begins", block(1, plain + block(6, [4, 1, 2, 3, 4, 1, 2, 3, 3]))),
    ("half a span", block(1, plain + block(7, [4, 1, 2, 3, 4]))),
    ("findings twice", block(1, plain + block(4, findings) + block(4, findings))),
    ("half a time", block(1, plain + block(5, Array(service.prefix(4))))),
    ("a time that no clock shows", block(1, plain + block(5, [0x40] + service.dropFirst()))),
    ("a time twice", block(1, plain + block(5, service) + block(5, service))),
  ] as [(String, [UInt8])]
)
func `an authentic datagram that makes no sense is malformed`(what: String, blocks: [UInt8]) {
  #expect(throws: HeartbeatCodec.Refusal.malformed, "\(what)") { try read(blocks) }
}

@Test func `any change of any byte is malformed, or says something else in a way that reads the same again`() throws {
  let original = try blocks(of: [fullRecord(), plainRecord(id: 7)]) + unknown
  for position in original.indices {
    for value in [0, 1, 2, 3, 4, 16, 0x7f, 0x80, 0xff] as [UInt8] {
      var changed = original
      changed[position] = value
      do {
        let records = try read(changed)
        #expect(try read(blocks(of: records)) == records, "byte \(position) is \(value)")
      } catch {
        #expect(error as? HeartbeatCodec.Refusal == .malformed, "byte \(position) is \(value)")
      }
    }
  }
}

// MARK: Size

@Test func `the arbiter is a block of the heartbeat`() throws {
  let signer = try codec((7, secret))
  var heartbeat = example(groups: 0)
  heartbeat.arbiter = StoreIdentity(cluster: 1, mark: 2)
  let datagram = signer.encode(heartbeat)
  let value: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2]
  #expect(Array(datagram.dropLast(KeyRing.macSize).dropFirst(headerSize)) == block(10, value))
  #expect(datagram.count == heartbeat.encodedSize)
  #expect(try signer.decode(datagram) == heartbeat)
  #expect(throws: HeartbeatCodec.Refusal.malformed) { try read(block(10, [1, 2, 3])) }
}

@Test(arguments: [nil, .timeline(7, system: 9), .replicationID(3, promotedFrom: 4)] as [RoleEvidence.History?])
func `a role reads back, and has the size that is planned for it`(history: RoleEvidence.History?) throws {
  var record = plainRecord()
  var role = RoleRecord(role: .primary)
  (role.tenure, role.supersedes, role.history, role.isForced) = (5, 6, history, true)
  (role.supersededBy, role.forces) = (WireID(name: "b"), WireID(name: "c"))
  record.role = role
  #expect(try read(blocks(of: [record])) == [record])
  #expect(try blocks(of: [record]).count == record.encodedSize)
}

@Test(arguments: [1, 2, 3] as [UInt8])
func `doubts about a service share one block`(flags: UInt8) throws {
  var record = plainRecord()
  (record.excusesStall, record.awaitsHook) = (flags & 1 != 0, flags & 2 != 0)
  let bytes: [UInt8] = block(1, plain + block(68, [flags]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `the reader of a group skips only the blocks that belong outside it`() {
  let skipped = BlockType.allCases.filter { (try? read(block(1, plain + block($0.rawValue, [])))) == [plainRecord()] }
  let outside: Set<BlockType> = [
    .arbiter, .host, .outage, .uncertain, .link, .standing, .replacement, .serverDrain, .reach, .savedInterval,
  ]
  #expect(Set(skipped) == outside)
}

@Test(arguments: [59, 72] as [UInt8]) func `fullness and a lack of evidence are empty blocks`(type: UInt8) throws {
  var record = plainRecord()
  (record.isFull, record.lacksEvidence) = (type == 59, type == 72)
  let bytes: [UInt8] = block(1, plain + block(type, []))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `the progress of a move has the documented bytes`() throws {
  var record = plainRecord()
  (record.isArriving, record.removalMicroseconds) = (true, 258)
  let bytes: [UInt8] = block(1, plain + block(85, []) + block(86, [0, 0, 1, 2]))
  #expect(try blocks(of: [record]) == bytes && read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `a master reports its reception and that its hooks changed nothing`() throws {
  var record = plainRecord()
  record.reception = Reception(hadTraffic: false, isUnreached: true, isDeaf: true, announcements: 9)
  record.hooklessTerm = 7
  let bytes: [UInt8] = block(1, plain + block(60, [6, 9]) + block(61, [0, 0, 0, 0, 0, 0, 0, 7]))
  #expect(try blocks(of: [record]) == bytes)
  #expect(try read(bytes) == [record])
  #expect(record.encodedSize == bytes.count)
}

@Test func `a link note has the documented bytes, and is skipped if cut short`() {
  let subject = LinkNote.Subject(group: WireID(rawValue: 7), vip: IPAddress(v4: 9))
  let note = LinkNote(subject, .silent, hosts: [IPAddress(v6: .max)])
  let value: [UInt8] = [0, 0, 0, 7, 2, 1, 4, 0, 0, 0, 9, 6] + [UInt8](repeating: 255, count: 16)
  var writer = ByteWriter(size: 0)
  writer.write(note)
  #expect(Array(writer.bytes) == block(62, value))
  #expect(note.encodedSize == writer.bytes.count)
  for length in 0...value.count {
    let found = value.prefix(length).withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      return reader.readLinkNote()
    }
    #expect(found == (length == value.count ? note : nil))
  }
}

@Test func `the details of a link note follow the bytes that an older release reads`() {
  let subject = LinkNote.Subject(group: WireID(rawValue: 7), vip: IPAddress(v4: 9))
  var details = LinkNote.Details()
  details.isUnchecked = true
  details.answerer = HardwareAddress(bytes: [2, 0, 0, 0, 0, 5])
  details.refused = [IPAddress(v4: 3)]
  let note = LinkNote(subject, .unanswered, hosts: [], details: details)
  let older: [UInt8] = [0, 0, 0, 7, 1, 0, 4, 0, 0, 0, 9]
  let value: [UInt8] = older + [1, 2, 0, 0, 0, 0, 5, 1, 4, 0, 0, 0, 3]
  var writer = ByteWriter(size: 0)
  writer.write(note)
  #expect(Array(writer.bytes) == block(62, value))
  #expect(note.encodedSize == writer.bytes.count)
  for length in older.count...value.count {
    let found = value.prefix(length).withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      return reader.readLinkNote()
    }
    #expect(found == (length == value.count ? note : LinkNote(subject, .unanswered, hosts: [])))
  }
}
