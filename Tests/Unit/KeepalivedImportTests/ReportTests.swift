// The order and the length of the import's report.

import KeepalivedImport
import Testing

@Test(arguments: [(false, ["decision", "warning"]), (true, ["decision", "warning", "dropped", "translated"])])
private func `the report begins with what needs action`(isVerbose: Bool, kinds: [String]) {
  let findings = Finding.Kind.allCases.reversed().map { Finding($0, at: nil, "@\($0)") }
  let lines = ImportReport(findings, isVerbose: isVerbose).lines
  #expect(lines.flatMap { $0.split(separator: "@").dropFirst() }.map(String.init) == kinds)
}

@Test(arguments: [
  ([Finding.Kind.dropped], "Nothing needs your decision."), ([.warning], "1 note is worth a look."),
  ([.decision, .warning, .decision], "2 notes need your decision, and 1 note is worth a look."),
])
private func `the summary counts the notes`(kinds: [Finding.Kind], summary: String) {
  #expect(ImportReport(kinds.enumerated().map { Finding($1, at: nil, "\($0)") }).summary == summary)
}

@Test func `a script has one note with all that is wrong with it`() throws {
  let pair = try ImportedPair(script: "/home/up", scripts: ["/home/up": "pidof nginx || pkill keepalived"])
  let text = pair.report.lines.joined().split(separator: " ").joined(separator: " ")
  #expect(pair.report.summary == "1 note needs your decision.")
  #expect(text.contains("`/home/up` fails over by stopping") && text.contains("; it also does not begin with `#!`"))
}

@Test func `a password and a notify command that only logs get no note`() throws {
  let pair = try ImportedPair("authentication { auth_pass longer-than-eight }§notify_master \"logger keepalived up\"")
  #expect(pair.remarks == [])
}

@Test func `errors beyond twenty are counted`() {
  let findings = (1...500).map { Finding(.mistake, at: nil, "\($0)") }
  let lines = ImportReport(findings).mistakes
  #expect(lines.count == 21 && lines[20].contains("480 more errors"))
  #expect(ImportReport(findings, isVerbose: true).mistakes.count == 500)
}
