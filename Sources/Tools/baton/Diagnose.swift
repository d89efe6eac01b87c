// `baton diagnose`: looks for the usual mistakes by trying, and packs what a bug report needs.

import ArgumentParser
import Configuration
import Control
import Glibc
import System

/// `baton diagnose [--compare FILE] [--bundle FILE]`
struct Diagnose: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Look for the usual mistakes, and say what would happen if a host died now.",
    discussion: """
      It asks the daemon, reads the configuration, compares it with this host, and tries to reach the nodes that are not heard. \
      The status is 1 if something is bad. Where configurations differ, --compare shows in what:

        ssh beta cat /etc/baton/baton.yaml > beta.yaml
        baton diagnose --compare beta.yaml

      --bundle writes all of that into one text file for a bug report, with the status, the last events and what the host says of \
      its network. Keys and passwords are left out; read it before you send it.
      """
  )

  @Option(help: ArgumentHelp("The configuration file.", valueName: "file"), completion: .file())
  var config = FirstFiles.usualPath

  @Option(help: ArgumentHelp("Another host's configuration. Once for each.", valueName: "file"), completion: .file())
  var compare: [String] = []

  @Option(help: ArgumentHelp("Write a file for a bug report.", valueName: "file"))
  var bundle: String?

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    var diagnosis = Diagnosis()
    let client = daemon.client
    var status: StatusReport?
    do throws(ControlError) {
      let report = try client.status()
      diagnosis.take(report)
      status = report
    } catch {
      diagnosis.add(.bad, error.description, error.hint)
    }
    do throws(ConfigurationErrors) {
      // Only root may read the key.
      let own = try Check.examine(config, node: nil, withoutKey: geteuid() != 0)
      diagnosis.take(own, at: config, running: status?.configuration)
      if let status { diagnosis.tryPaths(status, port: own.settings.port) }
      for path in compare {
        let other = try Check.examine(path, node: own.settings.node.name, withoutKey: true)
        diagnosis.compare(own, with: other, at: path)
      }
    } catch {
      diagnosis.take(error)
    }
    Terminal.write(diagnosisText(diagnosis, on: Terminal.canvas))
    if let bundle { try write(diagnosis, client, to: bundle) }
    if diagnosis.isBad { throw Exit.failed }
  }

  private func write(_ diagnosis: Diagnosis, _ client: ControlClient, to path: String) throws {
    let text = Bundle.text(diagnosis, client, configuration: config)
    do throws(SystemError) {
      try WholeFile.create(path, with: Array(text.utf8), permissions: 0o600)
    } catch {
      Terminal.complain("\(error)", hint: error.cause.code == EEXIST ? "name a file that is not there yet" : nil)
      throw Exit.failed
    }
    Terminal.write(
      "\n\(path) is written. It has no keys or passwords that Baton knows of; read it before you send it.\n"
    )
  }
}
