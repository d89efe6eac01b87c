// `baton why`: explains a group's state, now or at an earlier time.

import ArgumentParser
import Control

/// `baton why GROUP [--at TIME]`
struct Why: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "why",
    abstract: "Explain why a group is in its current state.",
    discussion: """
      Prints the last move and the events that led to it. While the group has no master, prints the obstacle, the way \
      out and its risk. With --at, explains a past state from the journal on disk.
      """
  )

  @Argument(help: "The group to explain.", completion: .groups)
  var group: String

  @Option(
    help: ArgumentHelp(
      "Explain the state at this time: \(Moment.forms).",
      valueName: "time"
    )
  )
  var at: Moment?

  @Flag(help: "Print JSON. With --at, one event per line.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws { try at?.checkIsPast(as: "--at") }

  func run() throws {
    try daemon.ask { (client) throws(ControlError) in
      if let at { return try explainPast(at.time, client) }
      let report = try client.why(group: group)
      if json {
        try printJSON(report, pretty: true)
      } else {
        let outage: OutageHeadline? = client.outage(of: [report.group], at: report.time)
        let status: StatusReport? = try? client.status(group: group)
        Terminal.say(whyText(report, outage: outage, status: status, on: Terminal.canvas))
      }
    }
  }

  private func explainPast(_ time: Timestamp, _ client: ControlClient) throws(ControlError) {
    let events = try client.events(limit: 40, matching: EventFilter(group: group, until: time))
    if events.isEmpty { try client.checkNames(in: EventFilter(group: group)) }
    if json {
      for event in events { try printJSON(event, pretty: false) }
      return
    }
    let starts = EventFilter(kinds: [.start], from: time)
    let next = try client.journal(matching: starts).first
    Terminal.say(pastText(PastStanding(of: group, at: time, events, next: next), on: Terminal.canvas))
  }
}
