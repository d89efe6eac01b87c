// `baton check`: validates a file as the daemon would, and describes the behaviour that a valid file configures.

import ConfigText
import ArgumentParser
import Base
import ConfigFile
import Glibc
import System

struct Check: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Validate a configuration file and summarize its effect.",
    discussion: """
      Errors are reported with line and column, and the exit status is 5. For a valid file, prints the failover \
      times. Warnings mark settings that are valid but probably unintended.

      The key file and the files that probes need are checked too. Without --node, so are this host's interfaces, \
      addresses, programs, sysctls and firewall. To check a file on another machine, use --without-key and --node.
      """
  )

  @Argument(help: "The configuration file.", completion: .file(extensions: ["yaml", "yml"]))
  var file: String = LocalConfiguration.usualPath

  @Option(help: ArgumentHelp("Check the file as this node, and do not check this host.", valueName: "node"))
  var node: String?

  @Flag(help: "Skip the key file and the files that probes need.")
  var withoutKey = false

  @Flag(help: "Treat warnings as errors (exit status 5).")
  var strict = false

  @Flag(name: .shortAndLong, help: "Also explain the times, the ranking of the nodes and the effect of each probe.")
  var verbose: Bool = false

  func run() throws {
    do throws(ConfigurationErrors) {
      let configuration = try Self.examine(file, node: node, withoutKey: withoutKey)
      let report = ConfigurationReport(configuration, tick: NodeConfiguration.kernelTick)
      let count: Int = configuration.warnings.count
      let verdict: String =
        "\(file) is valid\(count == 0 ? "" : ", with " + counted(count, "warning"))."
        + (node == nil ? "" : " With --node, the host is not checked.")
      let summary = FailoverSummary(report)
      Terminal.say(([verdict] + summary.lines + (verbose ? [] : summary.cautions)).joined(separator: "\n") + "\n")
      Terminal.complain(configuration.warnings.map(\.description))
      if node == nil { Terminal.complain(ListenerCheck.notes(configuration.settings)) }
      if verbose { Terminal.say("\n" + report.lines.joined(separator: "\n") + "\n") }
      guard strict, !configuration.warnings.isEmpty else { return }
      Terminal.complain("\(counted(configuration.warnings.count, "warning")), which --strict treats as errors")
    } catch {
      Terminal.complain(error.diagnostics.map(\.description))
    }
    throw Exit.invalidConfiguration
  }

  /// Reads a file as `batond` would. A file meant for this host is also checked against the host.
  ///
  /// - Parameter node: Whose file it is; nil for this host's.
  /// - Returns: The configuration with all warnings.
  static func examine(
    _ file: String,
    node: String?,
    withoutKey: Bool
  ) throws(ConfigurationErrors) -> NodeConfiguration {
    let network = node == nil ? LocalNetwork.current : nil
    var configuration = try NodeConfiguration.load(path: file, hostName: HostName.current, node: node, network: network)
    if file.hasPrefix(UsualPaths.witness + "/") {
      configuration.keyFile = WitnessDirectory().keyFile(configuration.keyFile, of: file)
    }
    var diagnostics: [Diagnostic] = []
    if let network { diagnostics = HostCheck(configuration, at: file, network: network).diagnostics() }
    if !withoutKey {
      _ = try KeyFile.load(path: configuration.keyFile)
      try ProbeFiles.check(configuration)
      diagnostics += ProbeFiles.passwordWarnings(configuration) + ProbeFiles.symlinkWarnings(configuration)
      _ = try ActionToken.load(for: configuration)
      _ = try BGPPasswords.load(for: configuration)
      // A file for another host may have another owner there.
      diagnostics += HostFiles.check(configuration, at: file).map { node == nil ? $0 : $0.asWarning }
    }
    guard diagnostics.allSatisfy({ $0.severity == .warning }) else {
      throw ConfigurationErrors(configuration.warnings + diagnostics)
    }
    configuration.warnings += diagnostics
    if node == nil {
      configuration.warnings += RealServerCheck.check(configuration, at: file, quiet: InterfaceAddress.quiet())
    }
    return configuration
  }
}
