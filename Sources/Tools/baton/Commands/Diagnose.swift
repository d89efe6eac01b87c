// `baton diagnose`: looks for the usual mistakes by trying, and packs what a bug report needs.

import ConfigText
import ArgumentParser
import ConfigFile
import Control
import Glibc
import System

/// `baton diagnose [--compare FILE] [--bundle FILE]`
struct Diagnose: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diagnose",
    abstract: "Check for common problems, and predict what happens if a master fails now.",
    discussion: """
      Queries the daemon, checks the configuration against this host, has the standbys ask for the VIPs, and tests the \
      paths to unreachable nodes. Exits with 1 if a check fails, or if no node could take over from a master. \
      --compare shows how another node's configuration differs:

          ssh beta cat /etc/baton/baton.yaml > beta.yaml
          baton diagnose --compare beta.yaml

      --bundle writes the results, the status, recent events and the host's network state to one text file for a bug \
      report. Keys and passwords are redacted; review the file before you send it.
      """
  )

  @Option(help: ArgumentHelp("The configuration file. (default: the daemon's)", valueName: "file"), completion: .file())
  var config: String?

  @Option(help: ArgumentHelp("Another node's configuration. Repeatable.", valueName: "file"), completion: .file())
  var compare: [String] = []

  @Option(help: ArgumentHelp("Write a file for a bug report.", valueName: "file"))
  var bundle: String?

  @OptionGroup var daemon: DaemonOptions

  func run() throws {
    var diagnosis = Diagnosis()
    var client: ControlClient = daemon.client
    client.hidesOutput = bundle != nil
    var status: StatusReport?
    do throws(ControlError) {
      // A sign of life comes first, since that request gives up sooner on a daemon that hangs.
      try client.follow(.liveness) { _ in false }
      let checked: StatusReport? = try client.checkVIPs(pings: true)
      let report: StatusReport = if let checked { checked } else { try client.status() }
      diagnosis.take(report, outage: client.outage(of: report.groups, at: report.time))
      status = report
      if let refused = RefusedHeartbeats(since: report) {
        var pause = timespec(tv_sec: Int(refused.pause.inSeconds.rounded(.up)), tv_nsec: 0)
        nanosleep(&pause, nil)
        if let cause = refused.cause(until: try client.status()) { diagnosis.add(.warning, cause.text, cause.advice) }
      }
    } catch {
      let cause = SilentDaemon(error)
      diagnosis.add(.bad, cause.text, cause.hint)
    }
    let config: String = config ?? LocalConfiguration.path(of: status)
    do throws(ConfigurationErrors) {
      // Only root may read the key.
      let own = try Check.examine(config, node: nil, withoutKey: geteuid() != 0)
      // If the daemon has reported an unapplied file, that is already a finding, so the comparison is skipped.
      diagnosis.take(own, at: config, running: status?.unappliedFile == nil ? status?.configuration : nil)
      if geteuid() != 0 { diagnosis.add(.notice, "the firewall was not checked, because only root may read it") }
      let listeners = ListenerCheck(own.settings)
      let blocked: [FirewallCheck.Problem] = FirewallCheck(own.settings, listeners: listeners)?.problems() ?? []
      for problem in UDPReplyCheck(own.settings).problems() + listeners.problems() + blocked {
        diagnosis.add(.warning, problem.message, problem.suggestion)
      }
      // The daemon may have said the same.
      for note in ListenerCheck.missingServices(own.settings)
      where !diagnosis.items.contains(where: { $0.text.hasPrefix(note.message) }) {
        diagnosis.add(.notice, note.message, note.suggestion)
      }
      if let status {
        diagnosis.tryPaths(status, port: own.settings.port)
        diagnosis.takeLateness(
          status,
          usual: TimeoutAdvice.timeout(for: own.settings),
          adapts: own.settings.timeout == nil,
          alternative: TimeoutAdvice.alternative(for: own.settings)
        )
      }
      for path in compare {
        let other = try Check.examine(path, node: own.settings.node.name, withoutKey: true)
        diagnosis.compare(own, with: other, at: path, showsArguments: geteuid() == 0 && bundle == nil)
      }
    } catch {
      diagnosis.take(bundle == nil ? error : error.withoutValues)
    }
    for problem in SavedFirewallCheck().problems { diagnosis.add(.warning, problem.message, problem.suggestion) }
    Terminal.say(diagnosisText(diagnosis, on: Terminal.canvas))
    if let bundle { try write(diagnosis, client, of: config, to: bundle) }
    if diagnosis.isBad { throw Exit.failed }
  }

  private func write(_ diagnosis: Diagnosis, _ client: ControlClient, of config: String, to path: String) throws {
    let text = Bundle.text(diagnosis, client, configuration: config)
    do throws(SystemError) {
      try WholeFile.create(path, with: Array(text.utf8), permissions: 0o600)
    } catch {
      Terminal.complain("\(error)", hint: error.cause.code == EEXIST ? "choose a file that does not exist yet" : nil)
      throw Exit.failed
    }
    Terminal.say(
      "\nWrote \(path). Known keys and passwords are redacted; review it before you send it.\n"
    )
  }
}
