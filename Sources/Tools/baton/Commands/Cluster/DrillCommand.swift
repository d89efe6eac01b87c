// `baton drill`: rehearses failovers on the operator's own cluster.

import ArgumentParser
import Base
import Glibc
import Rehearsal
import Rollout
import System

struct DrillCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drill",
    abstract: "Rehearse a failover over ssh, and measure it as a client.",
    discussion: """
      Shows its plan and asks. Then hands each group to each standby and back, and injects the named faults on the \
      master. Open connections are reset as in any move. The master undoes each step by itself if the drill ends \
      early. Exits with 1 if the drill is refused, a step fails, or anything is not as it was.

      Run it where clients are. Needs the same ssh access as `baton apply`.
      """
  )

  @Argument(help: "The group. Default: all without hooks or a provider.", completion: .groups)
  var group: String?

  @Option(help: ArgumentHelp("Faults to add, with commas: stop, kill, stall, loss, unit=NAME.", valueName: "list"))
  var faults: [String] = []

  @Flag(help: "Let faults run hooks and providers.")
  var allowHooks: Bool = false

  @Option(
    help: "A TCP port of the VIPs to connect to. Repeatable. Default: those of the probes, or else those that listen."
  )
  var port: [Int] = []

  @Option(
    help: ArgumentHelp("Fail on a longer outage, such as 500ms.", valueName: "time"),
    transform: { try DurationText.parse($0) }
  )
  var budget: Duration?

  @Flag(help: "Show and check, but change nothing.")
  var dryRun: Bool = false

  @Flag(name: .shortAndLong, help: "Do not ask. Needed without a terminal.")
  var yes: Bool = false

  @Flag(help: "Print JSON, and all else to standard error.")
  var json: Bool = false

  @Option(
    help: ArgumentHelp("The file that names the nodes. Default: /etc/baton/baton.yaml.", valueName: "file"),
    completion: .file()
  )
  var config: String?

  @OptionGroup var access: SSHArguments

  @Option(
    help: ArgumentHelp(
      "How long to wait for routers, a cloud or a node's recovery, 1s to 10m. Default: 30s.",
      valueName: "time"
    )
  )
  var timeout: Span?

  private var faultWords: [String] {
    faults.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false).map(String.init) }
  }

  private var needsYes: Bool { !yes && !dryRun && isatty(STDIN_FILENO) != 1 }

  func validate() throws {
    if let wrong = faultWords.first(where: { Fault($0) == nil }) {
      throw ValidationError(
        "--faults: \(quoted(wrong)) is none of stop, kill, stall, loss and unit=NAME, such as unit=nginx"
      )
    }
    guard port.allSatisfy((1...65_535).contains), port.count <= 16 else {
      throw ValidationError("--port takes 1 to 65535, up to 16 times")
    }
    // Both lengthen the time for which a fault may last.
    guard max(budget ?? .zero, .seconds(timeout?.seconds ?? 0)) <= .seconds(600) else {
      throw ValidationError("--budget and --timeout take at most 10m")
    }
  }

  func run() throws {
    var options = DrillOptions()
    (options.group, options.faults) = (group, faultWords.compactMap(Fault.init))
    options.ports = port.map { UInt16(clamping: $0) }
    (options.budget, options.allowsHooks, options.isDryRun) = (budget, allowHooks, dryRun)
    options.needsYes = needsYes
    if let timeout { options.timeout = .seconds(timeout.seconds) }
    let console = DrillConsole(ssh: access.ssh, asks: !yes, usesStandardError: json)
    leaveOnInterrupt { (number: Int32) in
      let text: StaticString =
        "\nbaton: interrupted; the master undoes a step that has begun, as `baton status` will show\n"
      _ = write(STDERR_FILENO, text.utf8Start, text.utf8CodeUnitCount)
      signal(number, SIG_DFL)
      raise(number)
    }
    let report: DrillReport
    do throws(RolloutError) {
      let shells: [NodeShell] = try NodeShell.open(source().file, options: access.options, console: console)
      report = try DrillRun(shells, options: options, console: console).run()
    } catch {
      throw Exit.complaining(of: error)
    }
    report.lines.forEach(console.say)
    if json { try printJSON(report, pretty: true) }
    if report.result == .failed { throw Exit.failed }
  }

  private func source() throws(RolloutError) -> RolloutSource {
    do throws(RolloutError) {
      return try RolloutSource(config)
    } catch {
      var failure: RolloutError = error
      if config == nil {
        failure.hint =
          "on a workstation, name a copy of the cluster's file with --config"
          + (needsYes ? "; without a terminal, also pass --yes" : "")
      }
      throw failure
    }
  }
}

/// Unlike `apply`, a drill does not take a missing terminal for consent.
private struct DrillConsole: OperatorConsole {
  let ssh: SSH
  let asks: Bool
  let usesStandardError: Bool

  func say(_ line: String) { usesStandardError ? Terminal.complain([line]) : Terminal.write(line + "\n") }

  func confirm(_ question: String) -> Bool {
    guard asks, isatty(STDIN_FILENO) == 1 else { return !asks }
    say("\(question) [y/N]")
    return ["y", "yes"].contains(readLine()?.lowercased() ?? "")
  }
}
