// What the exit status of `baton` means, as Docs/Reference/CommandLine.md lists it.

import Testing

@testable import baton

@Test func `the documented exit statuses are those of the help`() throws {
  let documented = try DocumentTable.named("exit-baton").rows("Status", "Meaning")
  let explained = Exit.explanation.split(separator: "\n").map {
    $0.split(separator: " ", maxSplits: 1).map(String.init)
  }
  expectSame(documented.map { $0[0] }, explained.map { $0[0] })
  // A document may say more than a line of the help.
  for (row, line) in zip(documented, explained) { #expect(row[1].hasPrefix(line[1].drop { $0 == " " })) }
}
