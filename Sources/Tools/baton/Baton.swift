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
    // Each has a `commandName`. Deriving the names from the types would take two fifths of the time of every start.
    groupedSubcommands: [
      CommandGroup(
        name: "Inspection",
        subcommands: [
          Status.self, Why.self, Events.self, Report.self, Diagnose.self, Probes.self, Probe.self, Services.self,
        ]
      ),
      CommandGroup(name: "Operation", subcommands: [Handover.self, Maintenance.self, Drain.self, DrillCommand.self]),
      CommandGroup(
        name: "Configuration",
        subcommands: [Init.self, ImportFiles.self, Check.self, Apply.self, Reload.self, Keygen.self, RotateKey.self]
      ),
      CommandGroup(
        name: "Scripting",
        subcommands: [
          IsMaster.self, PrintMetrics.self, Record.self, MarkDrill.self, Hazards.self, HandBackCommand.self,
          SafeToStop.self, AnnounceStop.self,
        ]
      ),
    ]
  )

  static func main() {
    let arguments: [String] = Moment.joined(in: Array(CommandLine.arguments.dropFirst()))
    do {
      var command: any ParsableCommand = try parseAsRoot(arguments)
      for warning in RepeatedOptions.warnings(for: type(of: command), in: arguments) { Terminal.complain(warning) }
      try command.run()
    } catch {
      // ArgumentParser answers `help` with an unknown command as if there were none.
      guard exitCode(for: error) == .validationFailure || arguments.first == "help",
        let slip = Mistyped.word(in: arguments)
      else { Self.exit(withError: error) }
      Terminal.complain(slip.message, hint: slip.suggestion)
      Self.exit(withError: ExitCode.validationFailure)
    }
  }
}
