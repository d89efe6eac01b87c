// `baton safe-to-stop`: the unit that undoes a step of `baton apply` runs it before it stops or restarts the daemon.
//
// The caller is written by the workstation's `baton`, which may be of another release. The exit status is the whole
// interface, and must keep its meaning.

import ArgumentParser
import Control

struct SafeToStop: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "safe-to-stop",
    abstract: "Exit with 0 if stopping the daemon takes no VIP down, or if it does not run.",
    shouldDisplay: false
  )

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    let status: StatusReport
    do {
      status = try daemon.ask { (client) throws(ControlError) in try client.status() }
    } catch let code as ExitCode where code == Exit.notRunning {
      return
    }
    guard status.safeToStop else { throw Exit.failed }
  }
}
