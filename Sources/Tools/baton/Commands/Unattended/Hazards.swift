// `baton hazards`: the part of `baton apply` that runs on each host before anything changes.

import ArgumentParser
import ConfigFile
import System

struct Hazards: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "hazards",
    abstract: "Print the harm that a configuration would do on this host, as lines of JSON.",
    shouldDisplay: false
  )

  @Argument(help: "The configuration file.")
  var file: String

  @Argument(help: "The VIPs for which no other host may answer.")
  var newAddresses: [String] = []

  func run() throws {
    guard let network = LocalNetwork.current else {
      Terminal.complain("cannot list the interfaces of this host")
      throw Exit.failed
    }
    let loaded: NodeConfiguration
    do throws(ConfigurationErrors) {
      loaded = try NodeConfiguration.load(path: file, hostName: HostName.current, network: network)
    } catch {
      Terminal.complain(error.diagnostics.map(\.description))
      throw Exit.invalidConfiguration
    }
    let host = HostCheck(loaded, at: file, network: network)
    let taken: [Diagnostic] = try DuplicateAddressCheck(host: host).diagnostics(for: Set(newAddresses))
    for diagnostic in loaded.warnings + host.diagnostics() + taken {
      for hazard in diagnostic.hazards {
        try printJSON(HazardReport(hazard: hazard, text: diagnostic.description), pretty: false)
      }
    }
  }
}
