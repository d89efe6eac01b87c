// `baton events`: prints the journal, and optionally follows it.

import ArgumentParser
import Control

/// `baton events [--since 2h] [--group GROUP] [--follow] [--json]`
struct Events: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "events",
    abstract: "Show events, oldest first.",
    discussion: """
      Without --since, shows the latest events since batond started. With a time, also reads the journal on disk. \
      Times are UTC. --json prints one object per line.

          baton events --since 2h --group web
      """
  )

  @Flag(name: .shortAndLong, help: "Print new events as they occur, until Ctrl-C.")
  var follow = false

  @Option(
    name: [.customShort("n"), .long],
    help: ArgumentHelp(
      "Maximum number of past events, up to 10000. Default: 50, or all since a time.",
      valueName: "limit"
    )
  )
  var limit: Int?

  @Option(
    help: ArgumentHelp(
      "Only events after this sequence number, or since this time: \(Moment.forms).",
      valueName: "time"
    )
  )
  var since: EventStart?

  @Option(help: "Only events of this group.", completion: .groups)
  var group: String?

  @Option(help: "Only events of these kinds, comma-separated, such as transition.")
  var kind: String?

  @Option(help: "Only events about this node.")
  var node: String?

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    guard (0...ControlProtocol.maximumEventLimit).contains(limit ?? 0) else {
      throw ValidationError("--limit must be 0 to \(ControlProtocol.maximumEventLimit)")
    }
    if case .at(let moment) = since { try moment.checkIsPast(as: "--since") }
  }

  func run() throws {
    var filter = EventFilter(group: group, kinds: EventKind.all(in: kind), node: node)
    try daemon.askProcess { (client) throws(ControlError) in try client.checkNames(in: filter) }
    var sequence: UInt64?
    var most = ControlProtocol.defaultEventLimit
    switch since {
    case nil: break
    case .after(let number): sequence = number
    case .at(let moment):
      filter.from = moment.time
      most = ControlProtocol.maximumEventLimit
    }
    let command = Command.events(since: sequence, limit: limit ?? most, follow: follow, matching: filter)
    if follow {
      leaveOnInterrupt()
      try daemon.follow(command) { (response) throws(ControlError) in try show(try response.eventRecords()) }
    } else if filter.reachesBack {
      try daemon.ask { (client) throws(ControlError) in
        try show(try client.journal(matching: filter, limit: limit ?? .max))
      }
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
        Terminal.say(eventText(event, on: canvas))
      }
    }
  }
}
