// The size that the election plans for a heartbeat is the size that the codec writes.

import Base
import Heartbeats
import Testing

@testable import Wire

@Test func `the election knows how long heartbeats are`() throws {
  let codec = try codec((7, secret))
  var heartbeat = example(groups: 0)
  for probes in 0...16 {
    var record = fullRecord()
    record.verdicts = probes == 0 ? 0 : 1 << UInt64(4 * probes - 1)
    record.findings = Findings(verdicts: record.verdicts, list: .none)
    if probes % 2 == 0 { record.handover = .none }
    if probes % 3 == 0 { record.masterSince = nil }
    if probes % 5 == 0 { record.hookEndedAt = Instant(nanoseconds: 7) }
    heartbeat.groups.append(record)
    #expect(codec.encode(heartbeat).count == heartbeat.encodedSize, "\(probes) probes")
  }
  #expect(plainRecord().encodedSize == 20)
}

@Test func `any number of records goes into heartbeats that every link carries whole`() throws {
  let codec = try codec((7, secret))
  let records = (0..<500 as Range<UInt32>).map { $0 % 7 == 0 ? fullRecord(id: $0) : plainRecord(id: $0) }
  for count in [0, 1, 54, 55, 56, 500] {
    var heartbeat = example(groups: 0)
    let parts = Heartbeat.parts(of: Array(records.prefix(count)))
    #expect(Array(parts.joined()) == Array(records.prefix(count)))
    for (part, next) in zip(parts, parts.dropFirst() + [[]]) {
      heartbeat.groups = Array(part)
      #expect(codec.encode(heartbeat).count + 40 + 8 <= 1280)
      // No part is shorter than it must be.
      heartbeat.groups += next.prefix(1)
      #expect(next.isEmpty || codec.encode(heartbeat).count + 40 + 8 > 1280)
    }
  }
  let eightProbes = (0..<40).map { (id: UInt32) in
    var record = plainRecord(id: id)
    record.verdicts = 0x1111_1111
    return record
  }
  #expect(Heartbeat.parts(of: eightProbes).count == 1)
}
