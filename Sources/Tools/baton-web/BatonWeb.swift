// baton-web: options in, server on.

import ArgumentParser
import Base
import ConfigFile
import Control
import Glibc
import Logging
import Sodium
import StatusServer
import System

/// `baton-web`
@main
struct BatonWeb: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "baton-web",
    abstract: "Serve the local batond's status over HTTP: a page, JSON, metrics, and health checks for load balancers.",
    discussion:
      "Actions need a token that only batond can verify. Without a configuration file it listens on loopback only.",
    version: Version.text(of: "baton-web", with: Component.ofWebServer + [.libsodium, .libyaml])
  )

  @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
  var config: String?

  @Option(help: ArgumentHelp("The directory of the daemon's control.sock.", valueName: "directory"))
  var runtimeDirectory: String?

  func run() async throws {
    let logger = Logger(label: "baton-web") { _ in StandardErrorLog() }
    let options: WebConfiguration
    do throws(ConfigurationErrors) {
      options = try Self.options(config)
    } catch {
      for diagnostic in error.diagnostics { logger.error("\(diagnostic)") }
      // EX_CONFIG (sysexits(3)): a service manager need not try again.
      throw ExitCode(78)
    }
    let socket = ControlSocket.path(in: ControlSocket.runtimeDirectory(option: runtimeDirectory))
    let address = "\(options.tls == nil ? "http" : "https")://\(options.listen)/"
    do {
      try await WebServer(options, socket: socket, logger: logger).run { _ in
        logger.notice("serving what \(socket) says on \(address)")
      }
    } catch {
      logger.error("cannot serve the status: \(error)")
      throw ExitCode.failure
    }
  }

  /// The default file may be absent.
  private static func options(_ path: String?) throws(ConfigurationErrors) -> WebConfiguration {
    if path == nil, access(WebConfiguration.defaultPath, F_OK) != 0, errno == ENOENT { return WebConfiguration() }
    return try .load(path: path ?? WebConfiguration.defaultPath)
  }
}
