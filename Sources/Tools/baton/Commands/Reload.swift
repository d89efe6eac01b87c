// `baton reload`: the daemon reads its files again, and its verdict is the exit status.

import ArgumentParser
import ConfigFile
import Control
import Glibc
import System

struct Reload: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reload",
    abstract: "Reload the configuration and the key, and wait for the daemon's verdict.",
    discussion: """
      The daemon applies all of the files or nothing. If it refuses them, the old configuration stays in force, and the \
      exit status is 5 for an invalid file and 1 otherwise. `systemctl reload` runs this command.

      On a witness it reloads every cluster, unless --runtime-directory selects one.
      """
  )

  @Flag(help: "Change nothing. Exit with 0 if the files on disk are in force, or else say why they are not.")
  var check: Bool = false

  @Flag(help: "Print JSON.")
  var json: Bool = false

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    if !check { SessionWarning.give(before: .reload, daemon) }
    let report: ReloadReport = try daemon.askProcess { (client) throws(ControlError) in
      let report: ReloadReport = try verdict(of: client)
      if json { try printJSON(report, pretty: true) }
      return report
    }
    if !json { print(report) }
    guard !report.refusals.isEmpty else { return }
    throw report.refusals.contains { $0.cause == .invalid } ? Exit.invalidConfiguration : Exit.failed
  }

  private func verdict(of client: ControlClient) throws(ControlError) -> ReloadReport {
    do throws(ControlError) {
      return try client.reload(check: check, all: !daemon.selectsCluster)
    } catch {
      guard case .notRunning = error, !check, wakeStartingDaemon(client) else { throw error }
      return try client.reload()
    }
  }

  /// Has a daemon that waits for its host name read its file again, and says whether it then starts. It has neither a
  /// control socket nor a PID file, so this works only for `systemctl reload`, which names the process.
  private func wakeStartingDaemon(_ client: ControlClient) -> Bool {
    // The PID may be stale, or from another PID namespace.
    guard let process = getenv("MAINPID").flatMap({ pid_t(String(cString: $0)) }), process > 0,
      RunningProcess.with(id: process)?.name == "baton-guardian", kill(process, SIGHUP) == 0
    else { return false }
    // A start takes milliseconds, and a daemon that goes on waiting gives no sign.
    let end: ContinuousClock.Instant = .now + .seconds(5)
    while (try? client.status()) == nil {
      guard .now < end else { return false }
      usleep(50_000)
    }
    return true
  }

  private func print(_ report: ReloadReport) {
    // Under `systemctl reload` this goes to the journal, where the daemon has logged the errors without their values.
    let diagnostics: [String] = getenv("MAINPID") == nil ? report.diagnostics : []
    Terminal.complain(diagnostics)
    for file in report.refusals {
      // The file's errors were printed above.
      let isSaid = file.cause == .invalid && diagnostics.contains { DiagnosticLine(decoding: $0).isError }
      let text: String = isSaid ? "\(file.path) is not in force, because it is invalid" : file.note
      Terminal.complain(check ? text : "reload refused: \(text)")
    }
    guard report.refusals.isEmpty else { return }
    Terminal.say(check ? "the files on disk are in force\n" : "configuration reloaded\n")
    if let changes = report.changes { Terminal.say("  \(ReloadReport.summary(of: changes))\n") }
  }
}
