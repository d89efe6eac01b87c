// `baton status`: the one command to look at first.

import ArgumentParser
import Control

/// `baton status [GROUP] [--json] [--watch] [--verbose]`
struct Status: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the cluster as seen from this node.",
    discussion: """
      Says whether the VIPs are served, and lists the nodes and groups. Heartbeat paths, probes and other details \
      appear when they are unusual, or with --verbose. With GROUP, shows that group in detail.

      --json prints the full report, or with GROUP that group's object; with --watch, one report per line.
      """
  )

  @Argument(help: "Show this group in detail.", completion: .groups)
  var group: String?

  @Flag(help: "Print JSON.")
  var json = false

  @Flag(help: "Update on every change, until Ctrl-C.")
  var watch = false

  @Flag(name: .shortAndLong, help: "Also show details that are normal: paths, probes, lease, versions, terms.")
  var verbose: Bool = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    if watch {
      try follow()
    } else {
      try daemon.ask { (client) throws(ControlError) in
        let report = try client.status(group: group)
        if json {
          try printReport(report, pretty: true)
        } else {
          Terminal.say(try text(report))
        }
      }
    }
  }

  private func follow() throws {
    let isScreen = Terminal.isInteractive && !json
    if isScreen { Screen.begin() } else { leaveOnInterrupt() }
    var separator = ""
    let cleanUp = { if isScreen { Screen.end() } }
    try daemon.follow(.status(group: group, watch: true), cleanUp: cleanUp) { (response) throws(ControlError) in
      let report = try response.statusReport()
      if json {
        try printReport(report, pretty: false)
      } else if isScreen {
        Screen.show(try text(report))
      } else {
        Terminal.say(separator + (try text(report)))
        separator = "\n"
      }
    }
  }

  private func text(_ report: StatusReport) throws(ControlError) -> String {
    guard group != nil else {
      return statusText(report, headline: daemon.client.headline(of: report), verbose: verbose, on: Terminal.canvas)
    }
    let shown: GroupReport = try single(report)
    let outage: OutageHeadline? = daemon.client.outage(of: [shown], at: report.time)
    return groupText(shown, in: report, outage: outage, verbose: verbose, on: Terminal.canvas)
  }

  private func printReport(_ report: StatusReport, pretty: Bool) throws(ControlError) {
    if group == nil {
      try printJSON(report, pretty: pretty)
    } else {
      try printJSON(try single(report), pretty: pretty)
    }
  }

  private func single(_ report: StatusReport) throws(ControlError) -> GroupReport {
    guard let group, let found = report.groups.first(where: { $0.name == group }) else {
      throw .unexpected("a status without the group")
    }
    return found
  }
}
