// `baton check`: what a daemon would say to a file, before any daemon sees it, and what follows from the file if it is
// right.

import ArgumentParser
import Base
import Configuration
import Glibc
import System

/// `baton check [FILE]`
struct Check: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Check a configuration file and show what follows from it.",
    discussion: """
      Every mistake is named with its line and column, then the status is 5. A file without mistakes is shown as what it \
      means: how fast a dead host is noticed, how long clients go without an answer, who holds what and what each probe \
      does. Warnings name what is allowed but probably not meant.

      The key file is checked too, as the daemon would, and whether the files that probes need are there. On the host that \
      the file is for, so are its interfaces, addresses, programs, kernel settings and packet filter. To check a file away \
      from its hosts use --without-key and --node.
      """
  )

  @Argument(help: "The configuration file.", completion: .file(extensions: ["yaml", "yml"]))
  var file: String = FirstFiles.usualPath

  @Option(help: ArgumentHelp("See the cluster as this node, whatever this host is called.", valueName: "node"))
  var node: String?

  @Flag(help: "Leave the key file and the files of probes alone.")
  var withoutKey = false

  @Flag(help: "Take warnings for mistakes, which end with status 5.")
  var strict = false

  func run() throws {
    do throws(ConfigurationErrors) {
      let configuration = try Self.examine(file, node: node, withoutKey: withoutKey)
      Terminal.complain(configuration.warnings.map(\.description))
      let report = ConfigurationReport(configuration, tick: NodeConfiguration.kernelTick)
      Terminal.write(report.lines.joined(separator: "\n") + "\n")
      guard strict, !configuration.warnings.isEmpty else { return }
      Terminal.complain("\(counted(configuration.warnings.count, "warning")), and --strict permits none")
    } catch {
      Terminal.complain(error.diagnostics.map(\.description))
    }
    throw Exit.invalidConfiguration
  }

  /// Reads a file as `batond` would, and compares it with this host where it is for it.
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
    var diagnostics: [Diagnostic] = []
    if let network { diagnostics = HostCheck(configuration, at: file, network: network).diagnostics() }
    if !withoutKey {
      _ = try KeyFile.load(path: configuration.keyFile)
      try ProbeFiles.check(configuration)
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
