// The warning for an option whose earlier values are ignored.

import ArgumentParser
import Testing

@testable import baton

@Suite struct RepeatedOptionsTests {
  private static let lines: [(String, String?)] = [
    ("init --name a --name b", "--name"), ("init --witness=a --yes --witness b", "--witness"),
    ("init -o a --output b", "-o"), ("handover web --to a --to b", "--to"),
    ("status --runtime-directory a --runtime-directory b", "--runtime-directory"),
    ("init --probe 80 --probe 53 --node a --node b", nil), ("init -y --yes -o a", nil),
  ]

  @Test(arguments: lines)
  func `only an option that takes one value is named`(line: String, option: String?) throws {
    let arguments = line.split(separator: " ").map { String($0) }
    let warnings = RepeatedOptions.warnings(for: type(of: try Baton.parseAsRoot(arguments)), in: arguments)
    #expect(warnings == (option.map { ["warning: \($0) takes one value, so only the last one counts"] } ?? []))
  }

  @Test func `the last value counts`() throws {
    #expect(try Init.parse(["--name", "a", "--name", "b"]).name == "b")
  }
}
