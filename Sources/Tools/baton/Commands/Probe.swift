// `baton probe` and `baton probes`: what the probes find, one now and all of late.

import ArgumentParser
import Control

struct Probes: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "probes",
    abstract: "List all probes with their recent results.",
    discussion: """
      Each of the last 60 attempts is a bar whose height is its latency relative to the slowest; × marks a failure. \
      The results of the other nodes follow.
      """
  )

  @Argument(help: "Only this group.", completion: .groups)
  var group: String?

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    try daemon.ask { (client) throws(ControlError) in
      let report = try client.probes(group: group)
      if json {
        try printJSON(report, pretty: true)
      } else {
        Terminal.say(probesText(report, on: Terminal.canvas))
      }
    }
  }
}

struct Probe: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "probe",
    abstract: "Run a probe once, and show the time of each step.",
    discussion: """
      The daemon runs the probe on a separate connection; the result does not affect the probe's state. Exits with 0 \
      if it passed and 1 if it failed.
      """
  )

  @Argument(
    help: ArgumentHelp("The probe; prefix its group if the name is ambiguous.", valueName: "[group/]name"),
    completion: .probes
  )
  var name: String

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    let parts = name.split(separator: "/", maxSplits: 1).map(String.init)
    var passed = false
    try daemon.ask { (client) throws(ControlError) in
      let report =
        parts.count == 2 ? try client.probe(parts[1], group: parts[0]) : try client.probe(name)
      if json {
        try printJSON(report, pretty: true)
      } else {
        Terminal.say(trialText(report, on: Terminal.canvas))
      }
      passed = report.passed
    }
    if !passed { throw Exit.failed }
  }
}
