// Each sample becomes the file and the report beside it. To keep what comes out, run the tests with BATON_KEEP_SAMPLES=1, and
// look at what has changed before you commit it.

import ConfigFile
import Foundation
import KeepalivedImport
import Testing

private let keeps = ProcessInfo.processInfo.environment["BATON_KEEP_SAMPLES"] != nil

@Test(arguments: Sample.all)
func `a sample becomes what is beside it`(sample: Sample) throws {
  let result = sample.read()
  let report = ImportReport(result.findings, isVerbose: true)
  let lines = report.mistakes + (report.mistakes.isEmpty ? [] : [""]) + report.lines
  let text = lines.joined(separator: "\n")
  if keeps {
    try sample.keep(result.text, as: "baton.yaml")
    try sample.keep(text, as: "report.txt")
  }
  #expect(result.text == sample.text(of: "baton.yaml"))
  #expect(text == sample.text(of: "report.txt"))
}

@Test(arguments: Sample.all.filter { !$0.read().hasMistakes })
func `Baton reads what comes out, on every host`(sample: Sample) throws {
  let result = sample.read()
  #expect(result.nodes.count > 1)
  for node in result.nodes {
    let configuration = try NodeConfiguration.parse(text: result.text, fileName: "baton.yaml", hostName: node)
    #expect(configuration.settings.node.name == node)
  }
}

@Test func `only one sample cannot be read`() {
  #expect(Sample.all.filter { $0.read().hasMistakes }.map(\.name) == ["unreadable"])
}
