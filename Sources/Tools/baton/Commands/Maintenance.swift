// `baton maintenance`: take this node out of the election for a while, and put it back.

import ArgumentParser
import Control

/// `baton maintenance on|off [--for 30m] [--wait]`
struct Maintenance: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Move all groups off this node and keep it from becoming master.",
    discussion: """
      Maintenance survives a restart of batond. Groups that no other node can take over stay here, and are listed. \
      Needs root.
      """
  )

  /// What is asked for.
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
  var wait: Bool = false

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
        Terminal.write(maintenanceText(outcome, at: .now))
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

/// A span of time as an operator types it: whole numbers with units, `30m`, `1h30m`.
struct Span: ExpressibleByArgument, Equatable {
  /// The span, at least 1 and at most a year.
  let seconds: Int

  init?(argument: String) {
    var total = 0
    var digits = ""
    for character in argument {
      if character.isASCII, character.isNumber {
        digits.append(character)
        continue
      }
      guard let unit = Self.units[character], let count = Int(digits) else { return nil }
      let (product, overflow) = count.multipliedReportingOverflow(by: unit)
      guard !overflow, product <= ControlProtocol.maximumMaintenance else { return nil }
      total += product
      digits = ""
    }
    guard digits.isEmpty, (1...ControlProtocol.maximumMaintenance).contains(total) else { return nil }
    seconds = total
  }

  private static let units: [Character: Int] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400]
}
