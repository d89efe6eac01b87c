// A terminal gets all that a pipe gets, in lines that fit.

import ArgumentParser
import Base
import Control
import Testing

@testable import baton

@Suite struct NarrowTerminalTests {
  private func texts(on canvas: Canvas) -> [String] {
    var why = Samples.why
    why.time = Samples.time + .seconds(86_400)
    return [
      statusText(Samples.status, on: canvas), statusText(Samples.status, verbose: true, on: canvas),
      groupText(Samples.web, in: Samples.status, verbose: true, on: canvas), whyText(why, on: canvas),
      eventText(Samples.events[1], at: why.time, on: canvas), probesText(Samples.probes, on: canvas),
      servicesText(Samples.services, on: canvas), trialText(Samples.trial, on: canvas),
    ].map(canvas.wrap)
  }

  @Test(arguments: [40, 60, 80, 132])
  func `no word is lost, and no line is too long`(columns: Int) {
    for (whole, narrow) in zip(texts(on: Canvas()), texts(on: Canvas(width: columns))) {
      // A title that has moved below its row is in lower case, and is left out beside an empty cell.
      for word in whole.split(whereSeparator: \.isWhitespace) where word.uppercased() != word {
        #expect(narrow.contains(word), "\(word) in \(narrow)")
      }
      for line in narrow.split(separator: "\n") { #expect(line.count <= columns && line.last != " ", "\(line)") }
    }
    #expect(
      texts(on: Canvas(isColoured: true, width: columns)).map { unpainted($0) } == texts(on: Canvas(width: columns))
    )
  }

  @Test func `an event continues below its text, after a short time`() {
    #expect(
      eventText(Samples.events[0], at: Samples.time, on: Canvas(width: 60)) == """
        03:00:55.678Z  warning  web: backup: beta is master with a
                                higher rank

        """
    )
  }

  @Test func `a command stays in one piece`() {
    #expect(
      Canvas(width: 24).wrap("  ↳ so run `baton handover web --to beta` now\n")
        == "  ↳ so run\n    `baton handover web --to beta`\n    now\n"
    )
  }

  @Test func `the examples of the help are not broken`() {
    for command in Baton.configuration.subcommands {
      let shown = Baton.helpMessage(for: command, columns: 60).split(separator: "\n")
      for line in command.configuration.discussion.split(separator: "\n") where line.hasPrefix("  ") {
        #expect(shown.contains(line), "\(line)")
      }
    }
  }
}
