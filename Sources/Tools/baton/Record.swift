// `baton record`: keeps what the flight recorder has.

import ArgumentParser
import Control

/// `baton record`
struct Record: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Keep what was recorded of the last minutes, for a bug report.",
    discussion: """
      The daemon always remembers what went into its decisions of the last minutes. This command writes that into a file, and says \
      where. It happens by itself when an agent dies, loses its lease, or meets another master. There are no keys in it. \
      `simulate replay FILE`, of the same version's sources, shows every decision again.
      """
  )

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    try daemon.ask { (client) throws(ControlError) in Terminal.write(try client.record().path + "\n") }
  }
}
