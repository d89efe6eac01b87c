// Times, commands and options as people type them.

import Base
import Control
import Testing

@testable import baton

private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

@Test(
  arguments: [
    ("2030-01-31", "31T00:00:00.000"), ("2030-01-31T02:14", "31T02:14:00.000"),
    ("2030-01-31 02:14:05 UTC", "31T02:14:05.000"), ("2030-01-31t02:14:05.678z", "31T02:14:05.678"),
    ("2030-01-31T00:14:05+01:00", "30T23:14:05.000"), ("2030-01-31 02:14:05 -0330", "31T05:44:05.000"),
    ("2030-01-31T02:14:05,123456789+02", "31T00:14:05.123"), ("2030-02-30", nil), ("2030-01-31T25:00", nil),
    ("2030-01-31T02:1", nil), ("2030-01-31T02:14:05+01:00x", nil), ("2030-01-31 02:14 CET", nil), ("01/02/2030", nil),
    ("ago", nil), ("2 ago", nil), ("1 2h", nil), ("5ms", nil), ("", nil),
  ] as [(String, String?)]
)
private func `a time is an ISO date with any offset`(text: String, time: String?) {
  #expect(Moment(argument: text)?.time.description == time.map { "2030-01-\($0)Z" })
}

@Test(arguments: [("2h", 7_200), ("2h ago", 7_200), ("1 day ago", 86_400), ("1 hour 30min ago", 5_400), ("9 s", 9)])
private func `a span counts back from now`(text: String, seconds: Int) throws {
  let before = Timestamp.now
  let time = try #require(Moment(argument: text)).time + .seconds(seconds)
  #expect(before <= time && time <= .now)
}

@Test func `a time of today is read as a terminal shows it`() throws {
  let time = try #require(Moment(argument: "00:14:07.962Z")).time
  #expect(time.description.hasSuffix("T00:14:07.962Z") && abs((time - .now).inSeconds) < 86_400)
}

@Test(arguments: ["report --since", "events --since", "why web --at"])
private func `a time in the future is refused`(line: String) throws {
  _ = try Baton.parseAsRoot(words(line + " 2020-01-01"))
  let error = try #require(throws: (any Error).self) { try Baton.parseAsRoot(words(line + " 2300-01-01")) }
  #expect(Baton.message(for: error).contains("2300-01-01T00:00:00.000Z is in the future"))
}

@Test func `a journal may have times that nanoseconds cannot count`() {
  #expect(Timestamp.distantFuture.instant > Timestamp.now.instant)
  #expect(Timestamp(milliseconds: Timestamp.range.lowerBound).instant < Timestamp.now.instant)
}

@Test(arguments: [
  ("report --since 2h ago web", ["report", "--since", "2h ago", "web"]),
  ("why --at=2030-01-31 02:14 web", ["why", "--at=2030-01-31 02:14", "web"]),
  ("why --at 2h web", ["why", "--at", "2h", "web"]), ("why --at 1d 2", ["why", "--at", "1d", "2"]),
  ("events --since 7 --json", ["events", "--since", "7", "--json"]), ("check 2h ago", ["check", "2h", "ago"]),
])
private func `a time of several words needs no quotes`(line: String, arguments: [String]) {
  #expect(Moment.joined(in: words(line)) == arguments)
}

@Test(
  arguments: [
    ("stauts", "`baton status`"), ("maint on", "`baton maintenance`"), ("failover web", "`baton handover GROUP`"),
    ("xyzzy", "`baton --help`"), ("events --grup web", "`--group`"), ("status --runtime=/x", "`--runtime-directory`"),
    ("help stauts", "`baton status`"), ("help status", nil), ("help", nil), ("status --xyzzy", nil),
    ("events --since soon", nil), ("handover", nil), ("--xyzzy", nil),
  ] as [(String, String?)]
)
private func `a mistyped command or option gets a suggestion`(line: String, meant: String?) {
  let suggestion = Mistyped.word(in: words(line))?.suggestion
  #expect(meant.map { suggestion?.contains($0) == true } ?? (suggestion == nil))
}
