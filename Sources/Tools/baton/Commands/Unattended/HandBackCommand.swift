// `baton hand-back`: the units that undo a step of `baton drill` or `baton apply` run it on their own host.
//
// The caller is written by the workstation's `baton`, which may be of another release. Keep this interface small, and
// never change the meaning of an option. Messages go to standard output, because the caller discards standard error.

import ArgumentParser
import Control
import Glibc
import Rollout

struct HandBackCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "hand-back",
    abstract: "Take groups back to this node once it is fit for them. Needs root.",
    shouldDisplay: false
  )

  @Option(help: "The command that has moved the groups.")
  var after: HandBack.Occasion

  @Option(help: "How often to look at the groups, once a second.")
  var rounds: Int

  @Option(help: "The node to which the drill has handed the groups.")
  var from: String?

  @Option(help: "A group that this node had by a manual handover before the drill.")
  var manual: [String] = []

  @Argument(help: "The groups to take back.")
  var groups: [String] = []

  @OptionGroup var daemon: DaemonOptions

  func validate() throws {
    guard rounds >= 0 else { throw ValidationError("--rounds must not be negative") }
    guard after == .drill || from == nil && manual.isEmpty else {
      throw ValidationError("--from and --manual need --after drill")
    }
  }

  func run() {
    HandBackRun(after: after, groups: groups, rounds: rounds, standby: from, manual: manual)
      .run(on: LocalDaemon(client: daemon.client), pause: { sleep(1) }, say: { Terminal.write($0 + "\n") })
  }
}

extension HandBack.Occasion: ExpressibleByArgument {}

private struct LocalDaemon: HandBackDaemon {
  let client: ControlClient

  func status(of group: String) -> StatusReport? { try? client.status(group: group) }

  func handOver(_ group: String, to node: String) -> Bool {
    do throws(ControlError) {
      Terminal.write(handoverText(try client.handover(group: group, to: node)))
      return true
    } catch {
      Terminal.write("baton: \(error)\n")
      return false
    }
  }

  /// A refusal is expected from a node that has not become master.
  func resumeFailback(of group: String) { _ = try? client.ask(.resumeFailback(group: group)) }
}
