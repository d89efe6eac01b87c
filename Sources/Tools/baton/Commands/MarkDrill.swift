// `baton drill-mark`: `baton drill` runs it on every node, so that each journal tells the drill's outages from real ones,
// and no node takes the drill's faults for a slow host or a crash.

import ArgumentParser
import Control

/// `baton drill-mark --for 2m GROUP...`, `baton drill-mark --end`
struct MarkDrill: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drill-mark",
    abstract: "Mark a drill in this node's journal. Needs root.",
    shouldDisplay: false
  )

  @Argument(help: "The groups that the drill may move.")
  var groups: [String] = []

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("Begin or renew the mark, which expires after: 90s, 5m.", valueName: "time")
  )
  var span: Span?

  @Flag(help: "End the mark of all groups.")
  var end: Bool = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    guard end == (span == nil), end == groups.isEmpty else {
      throw ValidationError("give either --for and at least one group, or --end alone")
    }
  }

  func run() throws {
    let mark: DrillMark? = span.map { DrillMark(groups: groups, seconds: $0.seconds) }
    _ = try daemon.ask { (client) throws(ControlError) in try client.ask(.drillMark(mark)).eventRecords() }
  }
}
