// What an agent learns from the guardian that started it, also when that is of a later release.

import Base
import Control
import Guardian
import System
import Testing

@testable import Agent

@Suite("The link to the guardian")
struct GuardianLinkTests {
  private let crashReport = CrashReport(
    pid: 4711,
    end: .signal(9),
    noticed: Instant(nanoseconds: 1),
    time: Timestamp(milliseconds: 2),
    held: true,
    took: .milliseconds(3),
    obituaries: 1,
    failures: [],
    restarts: 1
  )

  /// What an agent knows of the one before it, once its guardian has said this.
  private func heard(_ messages: [[UInt8]]) throws -> CrashReport? {
    let (own, other) = try Channel.pair()
    for message in messages { #expect(own.send(message) == .sent) }
    return GuardianLink(channel: other, program: Program(name: "/nowhere/batond", arguments: [])).crashReport
  }

  @Test func `a crash report is found behind messages that this release does not know`() throws {
    var report: [UInt8] = []
    Message.crashReport(crashReport).encode(into: &report)
    #expect(try heard([]) == nil)
    #expect(try heard([report]) == crashReport)
    // Of an unknown kind, in an unknown version of the format, and longer than what is known.
    #expect(try heard([[1, 250, 7], [250], report + [7]]) == crashReport)
  }
}
