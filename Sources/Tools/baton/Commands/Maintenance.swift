// `baton maintenance`: take this node out of the election for a while, and put it back.

import ArgumentParser
import Control

/// `baton maintenance on|off [--for 30m] [--wait]`
struct Maintenance: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "maintenance",
    abstract: "Move all groups off this node and keep it from becoming master.",
    discussion: """
      Maintenance survives a restart of batond. Groups that no other node can take over stay here, and are listed. \
      Needs root.
      """
  )

  enum Switch: String, CaseIterable, ExpressibleByArgument {
    case on, off
  }

  @Argument(help: ArgumentHelp("Enter or leave maintenance.", valueName: "on|off"))
  var state: Switch

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("End automatically after: 90s, 30m, 2h, 1d, 1h30m.", valueName: "time")
  )
  var span: Span?

  @Flag(help: "Return when this host serves no clients and can be rebooted; fail if a group still needs it.")
  var wait = false

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    guard span == nil || state == .on else { throw ValidationError("--for is only valid with `on`") }
    guard !wait || state == .on else { throw ValidationError("--wait is only valid with `on`") }
  }

  func run() throws {
    if state == .on { SessionWarning.give(before: .maintenance, daemon) }
    let node: String = try daemon.ask { (client) throws(ControlError) in
      let outcome = try client.maintenance(on: state == .on, forSeconds: span?.seconds)
      if json {
        try printJSON(outcome, pretty: true)
      } else {
        Terminal.say(maintenanceText(outcome, at: .now))
      }
      return outcome.node
    }
    let drain = DrainWait(node: node, group: nil)
    if wait {
      try drain.wait(daemon, isQuiet: json)
    } else if state == .on, !json {
      drain.show(daemon)
    }
  }
}
