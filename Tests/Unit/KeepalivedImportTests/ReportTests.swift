// The order and the length of the import's report.

import KeepalivedImport
import Testing

@Test(arguments: [(false, ["decision", "warning"]), (true, ["decision", "warning", "dropped", "translated"])])
private func `the report begins with what needs action`(isVerbose: Bool, kinds: [String]) {
  let findings = Finding.Kind.allCases.reversed().map { Finding($0, at: nil, "@\($0)") }
  let lines = ImportReport(findings, isVerbose: isVerbose).lines
  #expect(lines.flatMap { $0.split(separator: "@").dropFirst() }.map(String.init) == kinds)
  #expect(lines.contains { $0.contains("--verbose") } != isVerbose)
}

@Test func `errors beyond twenty are counted`() {
  let findings = (1...500).map { Finding(.mistake, at: nil, "\($0)") }
  let lines = ImportReport(findings).mistakes
  #expect(lines.count == 21 && lines[20].contains("480 more errors"))
  #expect(ImportReport(findings, isVerbose: true).mistakes.count == 500)
}
