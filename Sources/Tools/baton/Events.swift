// `baton events`: the journal, past and to come.

import ArgumentParser
import Control

/// `baton events [--since 2h] [--group GROUP] [--follow] [--json]`
struct Events: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Show what happened, oldest first.",
    discussion: """
      Without --since, these are the last events since batond began. With a time, they come from the journal on disk, too. \
      Times are UTC. --json prints one object on each line.

        baton events --since 2h --group web
      """
  )

  @Flag(name: .shortAndLong, help: "Go on and show each event as it happens, until Ctrl-C.")
  var follow = false

  @Option(
    name: [.customShort("n"), .long],
    help: ArgumentHelp("Show at most this many past events: 50, or with a time all, up to 10000.", valueName: "limit")
  )
  var limit: Int?

  @Option(
    help: ArgumentHelp(
      "Show only events since then: 90s, 30m, 2h, 1d or 2030-01-31T02:14:00Z; or after the one with this number.",
      valueName: "time"
    )
  )
  var since: EventStart?

  @Option(help: "Show only events of this group.", completion: .groups)
  var group: String?

  @Option(help: "Show only events of this kind, such as transition, or of several with commas between them.")
  var kind: String?

  @Option(help: "Show only events that name this node.")
  var node: String?

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    guard (0...ControlProtocol.maximumEventLimit).contains(limit ?? 0) else {
      throw ValidationError("--limit must be 0 to \(ControlProtocol.maximumEventLimit)")
    }
  }

  func run() throws {
    var filter = EventFilter(group: group, kind: kind, node: node)
    var (sequence, most) = (UInt64?.none, ControlProtocol.defaultEventLimit)
    switch since {
    case nil: break
    case .after(let number): sequence = number
    case .at(let time): (filter.from, most) = (time, ControlProtocol.maximumEventLimit)
    }
    let command = Command.events(since: sequence, limit: limit ?? most, follow: follow, matching: filter)
    if follow {
      leaveOnInterrupt()
      try daemon.follow(command) { (response) throws(ControlError) in try show(try response.eventRecords()) }
    } else {
      try daemon.ask { (client) throws(ControlError) in try show(try client.ask(command).eventRecords()) }
    }
  }

  private func show(_ events: [EventRecord]) throws(ControlError) {
    let canvas = Terminal.canvas
    for event in events {
      if json {
        try printJSON(event, pretty: false)
      } else {
        Terminal.write(eventText(event, on: canvas))
      }
    }
  }
}
