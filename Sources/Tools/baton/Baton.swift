// The command line: parses arguments, queries the daemon and prints the answer. Nothing is decided here.

import ArgumentParser
import Base
import ConfigFile
import Control
import LinuxNetwork
import Sodium

/// `baton`
@main
struct Baton: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "baton",
    abstract: "Inspect and control batond, the failover agent for virtual IP addresses (VIPs).",
    discussion: """
      baton connects to control.sock in the daemon's runtime directory: --runtime-directory, else \
      $\(ControlSocket.environmentVariable), else \(ControlSocket.defaultRuntimeDirectory). Queries need access to the \
      socket; changes need root.

      Exit status:
      \(Exit.explanation)
      """,
    version: Version.text(of: "baton", with: Component.ofCommandLine + [.libnl, .libsodium, .libyaml]),
    subcommands: [
      Init.self, Apply.self, RotateKey.self, DrillCommand.self, Status.self, Probes.self, Probe.self, Services.self,
      Drain.self,
      Handover.self, Maintenance.self,
      Reload.self, Events.self, Why.self,
      Report.self, Diagnose.self, Record.self, MarkDrill.self, IsMaster.self, PrintMetrics.self, Check.self,
      Keygen.self,
      ImportFiles.self, Hazards.self, HandBackCommand.self, SafeToStop.self, AnnounceStop.self,
    ]
  )
}

enum Exit {
  /// The request was refused or failed.
  static let failed = ExitCode(1)
  static let notRunning = ExitCode(3)
  /// The user may not do this.
  static let notPermitted = ExitCode(4)
  static let invalidConfiguration = ExitCode(5)
  /// The daemon's answer was late, cut short or not understood.
  static let noAnswer = ExitCode(6)

  /// The list in `--help`; a usage error's status is the argument parser's (sysexits(3): EX_USAGE).
  static let explanation = """
      0  success
      1  refused or failed
      3  the daemon is not running
      4  permission denied
      5  the configuration is invalid
      6  the daemon's response timed out, or was truncated or invalid
     64  usage error
    """

  /// The status that tells a script what went wrong.
  static func code(for error: ControlError) -> ExitCode {
    switch error {
    case .notRunning: notRunning
    case .permissionDenied: notPermitted
    case .refused(let failure): failure.code == .notPermitted ? notPermitted : failed
    case .timeout, .truncated, .unreadable, .unexpected: noAnswer
    case .pathTooLong, .system: failed
    }
  }
}

/// Options of every command that asks a daemon.
struct DaemonOptions: ParsableArguments {
  @Option(
    name: .customLong("runtime-directory"),
    help: ArgumentHelp("The directory of the daemon's control.sock.", valueName: "directory")
  )
  var runtimeDirectory: String?

  /// Where the daemon is looked for.
  var directory: String { ControlSocket.clientDirectory(option: runtimeDirectory) }

  /// The client for the socket that the options select.
  var client: ControlClient { ControlClient(path: ControlSocket.path(in: directory)) }

  /// False if the options select a whole witness, and not one of its clusters.
  var selectsCluster: Bool { client.path == ControlSocket.path(in: directory) }

  /// Sends requests to the selected daemon. An error is printed to standard error and thrown as an exit status.
  func ask<Answer>(_ body: (ControlClient) throws(ControlError) -> Answer) throws -> Answer {
    let clusters: [String] = selectsCluster ? [] : ControlSocket.clusterDirectories(in: ControlSocket.witnessDirectory)
    if clusters.count > 1 {
      Terminal.complain(
        "this witness votes in \(clusters.count) clusters, and answers for the first",
        hint: "select another with --runtime-directory \(clusters[1])"
      )
    }
    return try askProcess(body)
  }

  /// Like `ask`, for requests that concern all clusters of a witness.
  func askProcess<Answer>(_ body: (ControlClient) throws(ControlError) -> Answer) throws -> Answer {
    do throws(ControlError) {
      return try body(client)
    } catch {
      let cause = SilentDaemon(error)
      Terminal.complain(cause.text, hint: cause.hint)
      throw Exit.code(for: error)
    }
  }

  /// Like `ask`, for an endless stream. If the daemon ends it, `cleanUp` runs and then an error is printed.
  func follow(
    _ command: Command,
    cleanUp: () -> Void = {},
    _ body: (Response) throws(ControlError) -> Void
  ) throws {
    try ask { (client) throws(ControlError) in
      defer { cleanUp() }
      try client.follow(command) { (response) throws(ControlError) in
        try body(response)
        return true
      }
    }
    Terminal.complain("batond ended the stream", hint: "it was stopped, or this client was reading too slowly")
    throw Exit.notRunning
  }
}

func printJSON(_ value: some Encodable, pretty: Bool) throws(ControlError) {
  do throws(ProtocolError) {
    Terminal.write(try (pretty ? JSONText.pretty(value) : JSONText.line(value)) + "\n")
  } catch {
    throw .unreadable(error)
  }
}
