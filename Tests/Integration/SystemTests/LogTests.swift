// A value in a log line must be readable by machines whatever it contains.

import Base
import Glibc
import Testing

@testable import System

@Suite("Log lines")
struct LogTests {
  @Test(arguments: [
    ("web", "web"),
    ("", "\"\""),
    ("two words", "\"two words\""),
    ("a=b", "\"a=b\""),
    ("say \"no\"", "\"say \\\"no\\\"\""),
    ("back\\slash and", "\"back\\\\slash and\""),
    ("two\nlines", "\"two\\nlines\""),
    ("größer", "größer"),
  ])
  func `a value is quoted when a reader could not tell where it ends`(value: String, text: String) {
    #expect(StandardErrorLog.quoted(value) == text)
  }

  @Test func `an inherited JOURNAL_STREAM counts only for the file that it names`() throws {
    var ends: [Int32] = [0, 0]
    try #require(pipe(&ends) == 0)
    defer { for end in ends { close(end) } }
    var status = stat()
    try #require(fstat(ends[1], &status) == 0)
    let name = "\(status.st_dev):\(status.st_ino)"
    #expect(StandardErrorLog.isStream(name, of: ends[1]))
    #expect(!StandardErrorLog.isStream(name, of: STDERR_FILENO))
    #expect(!StandardErrorLog.isStream("", of: ends[1]))
  }
}
