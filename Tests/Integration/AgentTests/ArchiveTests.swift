// The journal on disk: whatever happens to disk, power and clock, what is in it can be read, and what is not is counted.

import Base
import Control
import Dispatch
import Foundation
import Testing

@testable import Agent
@testable import Journal

private func record(_ sequence: UInt64, _ kind: EventKind = "peer", at seconds: Int64? = nil) -> EventRecord {
  EventRecord(
    sequence: sequence,
    time: Timestamp(milliseconds: (seconds ?? Int64(sequence)) * 1_000),
    level: .info,
    group: nil,
    kind: kind,
    message: "event \(sequence)",
    fields: [:]
  )
}

@Suite("Journal files")
final class JournalFilesTests {
  private let directory = FileManager.default.temporaryDirectory.appending(path: "baton-journal-\(UUID())").path
  private lazy var files = JournalFiles(directory: directory)

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func names() throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: directory).sorted() }

  private var kept: [UInt64] {
    var search = JournalSearch(.max, matching: EventFilter(), present: [])
    for path in files.paths.reversed() {
      files.readBackwards(path) { lines in
        search.take(lines: lines)
        return true
      }
    }
    return search.records.map(\.sequence)
  }

  private func append(_ sequence: UInt64, at seconds: Int64) throws {
    try files.append(try record(sequence).encoded(), at: Timestamp(milliseconds: seconds * 1_000))
  }

  @Test func `a torn last line is cut off, and the next record stands on a line of its own`() throws {
    for sequence in 1...2 as ClosedRange<UInt64> { try append(sequence, at: 1) }
    files.close()
    let path = "\(directory)/\(try names()[0])"
    let handle = try #require(FileHandle(forWritingAtPath: path))
    try handle.seekToEnd()
    try handle.write(contentsOf: Data(#"{"fields":{},"gro"#.utf8))
    try handle.close()
    files = JournalFiles(directory: directory)
    try append(3, at: 2)
    #expect(kept == [1, 2, 3])
    #expect(try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").count == 3)
  }

  @Test func `files are followed by others when they are large or old, and the oldest go`() throws {
    files.largest = try record(10).encoded().count * 2
    files.most = 3
    for sequence in 1...9 as ClosedRange<UInt64> { try append(sequence, at: 100) }
    #expect(try names().count == 3 && kept == [5, 6, 7, 8, 9])
    // A clock that was set back does not change the order.
    for sequence in 10...11 as ClosedRange<UInt64> { try append(sequence, at: 50) }
    #expect(kept == [7, 8, 9, 10, 11])
    files.largest = 1 << 20
    try append(12, at: 100 + 31 * 86_400)
    #expect(try names().count == 3 && kept.last == 12)
    try append(13, at: 100 + 500 * 86_400)
    #expect(kept == [12, 13], "the others ended more than 400 days ago")
  }

  @Test func `a directory that somebody deletes is made again`() throws {
    try append(1, at: 1)
    try FileManager.default.removeItem(atPath: directory)
    try append(2, at: 2)
    #expect(kept == [2])
  }
}

@Suite("Archive")
final class ArchiveTests {
  private let directory = FileManager.default.temporaryDirectory.appending(path: "baton-archive-\(UUID())").path
  private let reports = Collector<String?>()
  private lazy var archive = Archive(stateDirectory: directory, report: reports.take)

  init() throws { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func wait() {
    let isDone = DispatchSemaphore(value: 0)
    archive.flush { isDone.signal() }
    isDone.wait()
  }

  private func found(_ filter: EventFilter, before present: [EventRecord] = [], limit: Int = 100) -> [EventRecord] {
    let found = Collector<[EventRecord]>()
    archive.read(limit, matching: filter, before: present, found.take)
    wait()
    return found.all.first ?? []
  }

  @Test func `what the disk does not take is counted and said once, until it takes records again`() throws {
    // A file is in the way.
    try Data().write(to: URL(filePath: "\(directory)/journal"))
    for sequence in 1...3 as ClosedRange<UInt64> { archive.keep(record(sequence)) }
    archive.markAlive()
    wait()
    #expect(archive.health.lost == 3 && archive.health.problem?.contains("ENOTDIR") == true, "\(archive.health)")
    try FileManager.default.removeItem(atPath: "\(directory)/journal")
    archive.markAlive()
    wait()
    #expect(archive.health.problem != nil, "no record has been kept yet")
    archive.keep(record(4))
    wait()
    #expect(archive.health == JournalReport(lost: 3))
    #expect(reports.all.map { $0 == nil } == [false, true])
    // Queries still find the events that the agent has in memory.
    let present = (1...4).map { record($0) }
    #expect(found(EventFilter(until: .now), before: present).map(\.sequence) == [1, 2, 3, 4])
  }

  @Test func `records of earlier agents come before those in memory, each once`() {
    for sequence in 1...5 as ClosedRange<UInt64> { archive.keep(record(sequence)) }
    let present = [4, 5].map { record($0) }
    #expect(found(EventFilter(until: .now), before: present).map(\.sequence) == [1, 2, 3, 4, 5])
    let two = EventFilter(from: Timestamp(milliseconds: 2_000), until: Timestamp(milliseconds: 4_000))
    #expect(found(two, before: present).map(\.sequence) == [2, 3, 4])
    #expect(found(two, before: present, limit: 2).map(\.sequence) == [3, 4])
  }

  @Test func `pages give every record once, through long lines and a clock that was set`() {
    var all: [EventRecord] = (1...900).map { record($0, $0 % 3 == 0 ? "hook" : "peer") }
    all[400].message = String(repeating: "long", count: 30_000)
    (all[701].kind, all[701].fields["stepMilliseconds"]) = ("clock", "-500000")
    for record in all { archive.keep(record) }
    var filter = EventFilter(kinds: [.peer], until: .distantFuture)
    var read: [EventRecord] = []
    for _ in 0..<10 {
      read = found(filter, before: all.suffix(150), limit: 70) + read
      filter.before = read.first?.position
    }
    #expect(read.map(\.sequence) == all.filter { $0.kind == "peer" }.map(\.sequence))
    #expect(read.first?.time == Timestamp(milliseconds: -499_000))
  }

  @Test func `how the agent before ended shows in its mark`() throws {
    let former = Collector<FormerRun?>()
    archive.findFormerRun(former.take)
    archive.markAlive()
    archive.findFormerRun(former.take)
    archive.markAlive(hasLeft: true)
    archive.findFormerRun(former.take)
    wait()
    try AliveMark(time: .now, boot: "another", hasLeft: false).save(directory: "\(directory)/journal")
    archive.findFormerRun(former.take)
    wait()
    #expect(former.all.map { $0?.end } == [nil, .alone, .inOrder, .withHost])
  }
}

@Suite("Wall clock")
struct WallClockTests {
  @Test func `a step is noticed once, and a slow correction is none`() {
    var clock = WallClock()
    func step(_ wall: Int64, _ boot: Int64) -> Duration? {
      clock.step(Timestamp(milliseconds: wall), boot: Instant(nanoseconds: boot * 1_000_000))
    }
    #expect(step(1_000, 0) == nil && step(11_005, 10_000) == nil)
    #expect(step(3_611_005, 10_000) == .seconds(3_600) && step(3_612_005, 11_000) == nil)
    #expect(step(12_005, 11_000) == .seconds(-3_600))
  }

  @Test func `times before a step are corrected back to the agent's start`() {
    var step = record(4, "clock", at: 1_003)
    step.fields["stepMilliseconds"] = "1000000"
    let records = [record(1, at: 1), record(2, "start", at: 2), record(3, at: 3), step, record(5, at: 1_004)]
    var correction = ClockCorrection()
    let seconds: [Int64] = records.reversed().map { correction.correct($0).time.milliseconds / 1_000 }
    #expect(seconds == [1_004, 1_003, 1_003, 1_002, 1])
  }
}
