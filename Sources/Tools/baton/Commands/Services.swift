// `baton services` and `baton drain`: show virtual services and drain their real servers.

import ArgumentParser
import Control
import Glibc

/// `baton services [GROUP] [--json] [--watch]`
struct Services: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "services",
    abstract: "List the virtual services with their servers and connections.",
    discussion: """
      Each node probes the real servers itself; this shows the local results, and the connections through this node.

      --json prints the full report; with --watch, one report per line.
      """
  )

  @Argument(help: "Only this group.", completion: .groups)
  var group: String?

  @Flag(help: "Print JSON.")
  var json = false

  @Flag(help: "Update every second, until Ctrl-C.")
  var watch = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    let isScreen = watch && Terminal.isInteractive && !json
    if isScreen { Screen.begin() } else if watch { leaveOnInterrupt() }
    try daemon.ask { (client) throws(ControlError) in
      defer { if isScreen { Screen.end() } }
      repeat {
        let report = try client.services(group: group)
        if json {
          try printJSON(report, pretty: !watch)
        } else if isScreen {
          Screen.show(servicesText(report, on: Terminal.canvas))
        } else {
          Terminal.say(servicesText(report, on: Terminal.canvas))
        }
        if watch { sleep(1) }
      } while watch
    }
  }
}

/// `baton drain [GROUP/]SERVICE SERVER [--for 10m] [--wait]`, or with `--end`
struct Drain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Stop sending new connections to a real server, and let the open ones finish.",
    discussion: """
      The drain lasts until --end or the time given with --for, on all nodes of the group, and survives restarts \
      and failovers. Needs root.
      """
  )

  @Argument(
    help: ArgumentHelp(
      "The service; prefix its group if the name is ambiguous.",
      valueName: "[group/]service"
    ),
    completion: .services
  )
  var service: String

  @Argument(help: "The server's address; add the port if the address is ambiguous.", completion: .servers)
  var server: String

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("End automatically after: 90s, 30m, 2h, 1d, 1h30m.", valueName: "time")
  )
  var span: Span?

  @Flag(help: "End the drain.")
  var end = false

  @Flag(help: "Wait until the last connection has closed, and print how many remain.")
  var wait = false

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    if end, span != nil || wait { throw ValidationError("--end cannot be combined with --for or --wait") }
  }

  func run() throws {
    let parts = service.split(separator: "/", maxSplits: 1).map(String.init)
    let request = ServerDrainRequest(
      service: parts.last ?? service,
      group: parts.count == 2 ? parts[0] : nil,
      server: server,
      isOn: !end,
      seconds: span?.seconds
    )
    var isOver = true
    try daemon.ask { (client) throws(ControlError) in
      var report = try client.drainServer(request)
      if !json { Terminal.say(serverDrainText(report, at: .now)) }
      if wait { isOver = try waitForEnd(&report, client) }
      if json { try printJSON(report, pretty: true) }
    }
    if !isOver { throw Exit.failed }
  }

  /// How many seconds a host may take to count connections, which it does twice a second.
  private static let patience = 5

  /// Waits until the server's last connection closes. Returns false if the drain ends first.
  private func waitForEnd(_ report: inout ServerDrainReport, _ client: ControlClient) throws(ControlError) -> Bool {
    var uncounted = 0
    while let drain = report.server.drain, !drain.done {
      uncounted = report.server.connections == nil ? uncounted + 1 : 0
      guard uncounted <= Self.patience else {
        Terminal.complain(
          "cannot count the connections of \(report.server.name): "
            + (report.service.problem ?? "the service is not in this host's IPVS table"),
          hint: "use --wait on the master; the drain continues"
        )
        return false
      }
      sleep(1)
      let former = report.server.connections
      let group = try client.services(group: report.group).groups.first { $0.name == report.group }
      guard let service = group?.services.first(where: { $0.name == report.service.name }),
        let server = service.servers.first(where: { $0.name == report.server.name })
      else { return false }
      (report.service, report.server) = (service, server)
      if !json, server.connections != former { Terminal.say("\(leftText(server))\n") }
    }
    return report.server.drain != nil
  }
}
