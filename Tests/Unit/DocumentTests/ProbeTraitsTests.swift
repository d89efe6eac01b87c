// Checks the steps of "How to add a probe" in CONTRIBUTING.md that the compiler cannot.

import Base
import Control
import Foundation
import Health
import Testing

@testable import ConfigFile

@Suite("Kinds of probes")
struct ProbeTraitsTests {
  @Test func `each declared kind is listed`() throws {
    let types = try declaredTypes()
    #expect(types.count == ProbeTraits.all.count, "ProbeTraits.all must list each of \(types)")
  }

  @Test func `each kind has a reader`() {
    let readers = ProbeKind.all.map(\.key).sorted()
    let names = ProbeTraits.all.map(\.name).sorted()
    #expect(readers == names)
  }

  @Test(arguments: [
    ("tcp", true, true), ("disk", true, false), ("exec", false, true), ("http", false, true), ("newer", false, true),
  ])
  func `reports find the traits by name`(name: String, isPublic: Bool, asksService: Bool) {
    let kind = ProbeReport.Kind(rawValue: name)
    #expect(kind.hasPublicArguments == isPublic)
    #expect(kind.asksService == asksService)
  }

  @Test func `no tag begins with another`() {
    for traits in ProbeTraits.all {
      let names = ProbeTraits.all.filter { $0.tag.starts(with: traits.tag) }.map(\.name)
      #expect(names == [traits.name])
    }
  }

  @Test func `each kind appears in the tests of the fingerprint`() throws {
    let tests = try source(in: "Tests/Unit/WireTests")
    let untested = try declaredTypes().filter { !tests.contains("\($0)(") }
    #expect(untested.isEmpty, "check the fields of \(untested) in FingerprintTests")
  }

  /// Swift cannot list the types that conform to a protocol, so they are read from the source.
  private func declaredTypes() throws -> [String] {
    let declaration = #/(?:extension|struct) (\w+):[\w, ]* (?:Probing|Watching)/#
    return try source(in: "Sources/Core/Health/Kinds").matches(of: declaration).map { String($0.output.1) }
  }

  private func source(in folder: String) throws -> String {
    let directory = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/../../../" + folder
    let names = try FileManager.default.contentsOfDirectory(atPath: directory).filter { $0.hasSuffix(".swift") }
    return try names.map { try String(contentsOfFile: "\(directory)/\($0)", encoding: .utf8) }.joined()
  }
}
