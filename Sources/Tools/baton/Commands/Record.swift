// `baton record`: keeps what the flight recorder has.

import ArgumentParser
import Control

struct Record: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "record",
    abstract: "Dump the flight recorder to a file, for a bug report.",
    discussion: """
      The daemon records the inputs of its decisions for the last few minutes. This command writes them to a file and \
      prints its path. A dump is also written when the agent dies, loses its lease or sees another master. It contains \
      no keys, arguments of programs, URL queries or `send` texts. `simulate replay FILE`, built from the same version, \
      replays the decisions.
      """
  )

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    try daemon.ask { (client) throws(ControlError) in Terminal.write(try client.record().path + "\n") }
  }
}
