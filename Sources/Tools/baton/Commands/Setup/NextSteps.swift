// The closing text of `baton init`: the files written, and the next command, ready to copy.

import ConfigText
import Base
import ConfigFile

/// The way from the first files to a running cluster.
struct NextSteps {
  private let first: FirstConfiguration
  private let files: FirstFiles
  /// The result of trying each probe.
  private let trials: [FirstProbeTrial.Verdict?]

  init(_ first: FirstConfiguration, _ files: FirstFiles, trials: [FirstProbeTrial.Verdict?] = []) {
    self.first = first
    self.files = files
    self.trials = trials
  }

  var text: String {
    let addresses = first.virtualAddresses.map { "\($0.address)/\($0.prefixLength) on \($0.interface)" }
    let probes: [String] = first.probes.enumerated().map { (index: Int, probe: FirstConfiguration.Probe) -> String in
      guard index < trials.count, let trial = trials[index] else { return probe.summary }
      return "\(probe.summary)\n             \(trial)"
    }
    let summary: String =
      probes.isEmpty ? "none: only host failures are detected" : probes.joined(separator: "\n  probe      ")
    let steps: [String] = first.probes.map(\.preparation).filter { !$0.isEmpty }.uniqued().map {
      $0.joined(separator: "\n") + "\n\n"
    }
    return """
      \(files.configuration) and \(files.key) are written.

        addresses  \(addresses.joined(separator: ", "))
        hosts      \(first.nodes.map(\.name).joined(separator: ", then "))
        probe      \(summary)

      \(steps.joined())Next, copy both to all hosts over ssh, and start Baton there:

        baton apply\(argument)

      """
  }

  /// The file's path quoted for the shell, unless it is the default.
  private var argument: String {
    files.configuration == FirstFiles.usualPath ? "" : " " + shellWord(files.configuration)
  }
}
