// A value in a log line must be readable by machines whatever it contains.

import Base
import CLinux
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

  @Test func `journald gets the sentence alone, and each field under a name of its own`() throws {
    let path: String = "@baton-log-test-\(getpid())"
    let entry = JournaldEntry(
      message: "beta is dead",
      priority: 4,
      identifier: "batond",
      fields: [("silenceMicroseconds", "186"), ("cause", "a\nPRIORITY=0")]
    )
    #expect(!entry.send(to: path), "without a listener the line must go to standard error")

    let listener = try OwnedDescriptor.socket(family: AF_UNIX, type: Int32(SOCK_DGRAM.rawValue), protocolNumber: 0)
    try #require(SocketName(path: path)).use(listener.number, bind)
    #expect(entry.send(to: path))
    var buffer: [UInt8] = Array(repeating: 0, count: 1024)
    let count: Int = recv(listener.number, &buffer, 1024, 0)
    let fields: [(String, String)] = [
      ("MESSAGE", "beta is dead"), ("PRIORITY", "4"), ("SYSLOG_IDENTIFIER", "batond"), ("SYSLOG_FACILITY", "3"),
      ("BATON_SILENCE_MICROSECONDS", "186"), ("BATON_CAUSE", "a\nPRIORITY=0"),
    ]
    var expected: [UInt8] = []
    for (name, value) in fields {
      expected += "\(name)\n".utf8
      expected += [UInt8(value.utf8.count), 0, 0, 0, 0, 0, 0, 0]
      expected += "\(value)\n".utf8
    }
    #expect(Array(buffer.prefix(max(count, 0))) == expected)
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
