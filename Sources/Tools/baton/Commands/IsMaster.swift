// `baton is-master`: for cron jobs that are to run on one host only.

import ArgumentParser
import Control

struct IsMaster: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "is-master",
    abstract: "Test whether this node is a group's master.",
    discussion: """
      Exits with 0 if it is, 1 if it is not, and another status if the state is unknown. Prints only errors. In an \
      anycast group every serving node is master. With any other, this runs a cron job on one host only:

          baton is-master web && /usr/local/bin/nightly-report

      With `run-hooks: when-final`, a node that has taken over counts as master only once the takeover is final.
      """
  )

  @Argument(help: "The group.", completion: .groups)
  var group: String

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    let report: StatusReport
    do {
      report = try daemon.ask { (client) throws(ControlError) in try client.status(group: group) }
    } catch let status as ExitCode where status == Exit.failed {
      // That would say that another node is master.
      throw Exit.noAnswer
    }
    guard let own = report.groups.first, own.state == .master, own.rideThrough?.hooksWait != true else {
      throw Exit.failed
    }
  }
}
