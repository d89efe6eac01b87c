// What an earlier release left in its state directory. Its readers skip what they cannot use, so it is not enough that
// they return: all that they have read is written again and compared.

import Control
import Testing

@testable import Agent
@testable import Journal

@Suite("Compatibility: state")
struct KeptStateTests {
  @Test(arguments: Release.all) func `the state file is read whole`(release: Release) throws {
    let (file, damaged) = try StateFile.load(directory: release.path("state"))
    let lost = try losses(of: try release.text("state/state.json"), in: file)
    #expect(damaged == [])
    #expect(lost == [])
  }

  @Test(arguments: Release.since("0.4.0")) func `so is that of a running master`(release: Release) throws {
    let (file, damaged) = try StateFile.load(directory: release.path("state/master"))
    let lost = try losses(of: try release.text("state/master/state.json"), in: file)
    #expect(damaged == [])
    #expect(lost == [])
  }

  @Test(arguments: Release.all) func `each record of the journal is read whole`(release: Release) throws {
    let journal = JournalFiles(directory: release.path("state/journal"))
    var search = JournalSearch(.max, matching: EventFilter(), present: [])
    for path in journal.paths.reversed() {
      journal.readBackwards(path) { lines in
        search.take(lines: lines)
        return true
      }
    }
    let records: [EventRecord] = search.records
    let files = try release.files(in: "state/journal").filter { $0.hasSuffix(".jsonl") }
    let lines = try files.flatMap { try release.lines("state/journal/\($0)") }
    try #require(records.count == lines.count && !lines.isEmpty)
    let lost = try zip(lines, records).flatMap { try losses(of: $0, in: $1) }
    #expect(lost == [])
  }

  @Test(arguments: Release.all) func `the last sign of life is read whole`(release: Release) throws {
    let mark = try #require(AliveMark.load(directory: release.path("state/journal")))
    let lost = try losses(of: try release.text("state/journal/alive.json"), in: mark)
    #expect(lost == [])
  }
}
