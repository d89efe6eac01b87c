// The closing text of `baton init`: the files written, and the next command, ready to copy.

import ConfigText
import Base
import ConfigFile

/// The way from the first files to a running cluster.
struct NextSteps {
  private let first: FirstConfiguration
  private let files: FirstFiles
  /// The result of trying the probe; nil without a probe.
  private let trial: FirstProbeTrial.Verdict?

  init(_ first: FirstConfiguration, _ files: FirstFiles, trial: FirstProbeTrial.Verdict? = nil) {
    self.first = first
    self.files = files
    self.trial = trial
  }

  var text: String {
    let addresses = first.virtualAddresses.map { "\($0.address)/\($0.prefixLength) on \($0.interface)" }
    let probe = first.probe?.summary ?? "none: only host failures are detected"
    let steps: [String] = first.probe?.preparation ?? []
    let preparation: String = steps.isEmpty ? "" : steps.joined(separator: "\n") + "\n\n"
    return """
      \(files.configuration) and \(files.key) are written.

        addresses  \(addresses.joined(separator: ", "))
        hosts      \(first.nodes.map(\.name).joined(separator: ", then "))
        probe      \(probe)\(trial.map { "\n             \($0)" } ?? "")

      \(preparation)Next, copy both to all hosts over ssh, and start Baton there:

        baton apply\(argument)

      """
  }

  /// The file's path quoted for the shell, unless it is the default.
  private var argument: String {
    files.configuration == FirstFiles.usualPath ? "" : " " + shellWord(files.configuration)
  }
}
