// `baton init`: the first configuration of a cluster, and its key.

import ConfigText
import ArgumentParser
import Base
import ConfigFile
import Glibc
import LinuxNetwork
import System

struct Init: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init",
    abstract: "Create the configuration and key of a new cluster.",
    discussion: """
      Run it on one of the hosts. It detects what it can, and prompts for the rest; `baton apply` then sets up all \
      hosts. Start the service first, so that the probe can be chosen for it and tried. Without a terminal, a missing \
      value is an error. Existing files are never overwritten; an existing key is reused.

          baton init --node alpha=192.0.2.11 \\
            --node beta=192.0.2.12 --address 192.0.2.10/24
      """
  )

  @Option(
    name: .customLong("node"),
    help: ArgumentHelp(
      "A node and its address. Repeatable; the first has the highest priority.",
      valueName: "name=address"
    )
  )
  var nodes: [String] = []

  @Option(
    help: ArgumentHelp(
      "A third host that only votes, to prevent split brain.",
      valueName: "name=address"
    )
  )
  var witness: String?

  @Option(
    name: .customLong("address"),
    help: ArgumentHelp("A VIP. Repeatable.", valueName: "address[/prefix]")
  )
  var addresses: [String] = []

  @Option(help: "The interface of the VIPs. Default: the one in their subnet.")
  var interface: String?

  @Option(
    name: .customLong("probe"),
    help: ArgumentHelp(
      "A health check on each host: a port, ADDRESS:PORT, a URL, or none. Repeatable.",
      valueName: "service"
    )
  )
  var probes: [String] = []

  @Option(help: "The name of the cluster and its group, web by default.")
  var name: String?

  @Option(name: .shortAndLong, help: "The file to write. The key goes into the same directory.", completion: .file())
  var output = FirstFiles.usualPath

  @Flag(name: .shortAndLong, help: "Do not prompt; accept the detected values.")
  var yes = false

  func run() throws {
    do throws(FirstFilesError) {
      // This is checked before the user is asked any questions.
      try FirstFiles(output).check()
      let host = HostView(
        name: HostName.current,
        network: LocalNetwork.current ?? LocalNetwork([:]),
        services: LocalService.all(),
        trial: { $0.run() },
        hasFile: { access($0, F_OK) == 0 },
        translated: { LocalService.translated(at: $0) },
        leadsHere: { address, shared in (try? ContainerLinks(except: shared))?.leadsToThisHost(address) ?? false }
      )
      let first = try answers(on: host)
      let verdicts: [FirstProbeTrial.Verdict?] = FirstProbeTrial(host: host).verdicts(on: first)
      let files = FirstFiles(output)
      try files.write(first)
      Terminal.write(NextSteps(first, files, trials: verdicts).text)
      for case .fails(let cause)? in verdicts {
        Terminal.complain(
          "warning: the probe fails on this host: \(cause)",
          hint:
            "a node takes no VIP until its probe passes; start or repair the service, or edit the probe in \(output)"
        )
      }
    } catch {
      Terminal.complain(error.message, hint: error.hint)
      throw error.exit
    }
    warn()
  }

  private func answers(on host: HostView) throws(FirstFilesError) -> FirstConfiguration {
    let given = GivenAnswers(
      name: name,
      nodes: nodes,
      witness: witness,
      addresses: addresses,
      interface: interface,
      probes: probes
    )
    let canAsk = !yes && isatty(STDIN_FILENO) == 1
    let ask: Interview.Ask? = canAsk ? { Terminal.ask($0, $1) } : nil
    do throws(AnswerError) {
      return try Interview(given: given, host: host, ask: ask).configuration()
    } catch {
      throw FirstFilesError(message: error.message, hint: error.hint, exit: .validationFailure)
    }
  }

  /// What `baton check` would warn of on this host.
  private func warn() {
    guard let configuration = try? Check.examine(output, node: nil, withoutKey: false) else { return }
    let notes: [String] = ListenerCheck.notes(configuration.settings, expectsProbe: probes.isEmpty)
    let lines: [String] = configuration.warnings.map(\.description) + notes
    if !lines.isEmpty { Terminal.complain([""] + lines) }
  }
}

extension Terminal {
  /// Prompts the user. An empty answer accepts the default.
  static func ask(_ question: String, _ proposal: String?) -> String? {
    write("\(question)\(proposal.map { " [\($0)]" } ?? ""): ")
    let answer = readLine()?.split(separator: " ").joined(separator: " ") ?? ""
    return answer.isEmpty ? proposal : answer
  }
}
