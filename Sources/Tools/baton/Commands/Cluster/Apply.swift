// `baton apply` and `baton rotate-key`: the commands that change all hosts of a cluster, through the operator's ssh.

import ArgumentParser
import Base
import ConfigFile
import Glibc
import Rollout
import System

struct Apply: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apply",
    abstract: "Bring a configuration into force on all nodes, over ssh.",
    discussion: """
      Shows the difference and what will move, checks the file on every host, and then changes one host at a time, \
      standbys first. New nodes get the key and are started; removed ones are stopped. If a step fails, or a group \
      keeps moving after it, the old file is put back everywhere. After an interruption, run it again.

      Needs ssh access to the other nodes as root, or as a user who may use sudo. A password for sudo is asked once.
      """
  )

  @OptionGroup var rollout: RolloutArguments

  @Option(help: ArgumentHelp("Go on without this node, which is down. Repeatable.", valueName: "node"))
  var skip: [String] = []

  func run() throws {
    try rollout.run { (source: RolloutSource, given: RolloutOptions, console: any Console) throws(RolloutError) in
      var options: RolloutOptions = given
      options.skipped = Set(skip)
      let run = ApplyRun(source.file, options: options, console: console) { (path: String) in
        (try? FileContent(path: path, limit: KeyFile.maximumSize))?.bytes
      }
      try run.run { source.isUnchanged }
    }
  }
}

struct RotateKey: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rotate-key",
    abstract: "Replace the cluster's key on all nodes, over ssh.",
    discussion: """
      Generates a key, and has all nodes accept it, then sign with it, and then forget the old one. No heartbeat is \
      lost. After an interruption, run it again. All nodes must be reachable, as for `baton apply`.
      """
  )

  @OptionGroup var rollout: RolloutArguments

  func run() throws {
    try rollout.run { (source: RolloutSource, options: RolloutOptions, console: any Console) throws(RolloutError) in
      try RotationRun(source.file, options: options, console: console).run()
    }
  }
}

/// What both commands take.
struct RolloutArguments: ParsableArguments {
  @Argument(
    help: "The configuration file. Default: /etc/baton/baton.yaml, or a witness's own.",
    completion: .file(extensions: ["yaml", "yml"])
  )
  var file: String?

  @Flag(help: "Show and check, but change nothing.")
  var dryRun: Bool = false

  @Flag(name: .shortAndLong, help: "Do not ask before the first change.")
  var yes: Bool = false

  @Flag(help: "Go on despite a dangerous warning, a restart that takes VIPs down, or a node that cannot hold them.")
  var force: Bool = false

  @OptionGroup var access: SSHArguments

  @Option(help: ArgumentHelp("How long to wait for the effect of each step. Default: 30s.", valueName: "time"))
  var timeout: Span?

  func run(_ body: (RolloutSource, RolloutOptions, any Console) throws(RolloutError) -> Void) throws {
    let console = TerminalConsole(
      ssh: access.ssh,
      asks: !yes && isatty(STDIN_FILENO) == 1
    )
    do throws(RolloutError) {
      let source = try RolloutSource(file)
      var options: RolloutOptions = access.options
      (options.isDryRun, options.isForced, options.access) = (dryRun, force, source.access)
      if let timeout { options.timeout = .seconds(timeout.seconds) }
      leaveOnInterrupt { (number: Int32) in
        let text: StaticString = "\nbaton: interrupted; run the same command again to finish\n"
        _ = write(STDERR_FILENO, text.utf8Start, text.utf8CodeUnitCount)
        signal(number, SIG_DFL)
        raise(number)
      }
      try body(source, options, console)
    } catch {
      throw Exit.complaining(of: error)
    }
  }
}

/// The operator's file.
struct RolloutSource {
  let file: ClusterFile
  let access: FileAccess
  private let path: String
  private let bytes: [UInt8]

  init(_ given: String?) throws(RolloutError) {
    path = given ?? LocalConfiguration.usualPath
    let content: FileContent
    do throws(FileError) {
      content = try FileContent(path: path, limit: ConfigurationText.maximumSize)
    } catch {
      let isFirst: Bool = given == nil && error.code == ENOENT
      throw RolloutError(
        .invalid,
        "\(path): \(error.message)",
        hint: isFirst ? "`baton init` writes one" : error.suggestion
      )
    }
    // Group numbers differ between hosts.
    let group: String? = (try? GroupDatabase(path: GroupDatabase.systemPath))?.name(of: content.group)
    access = FileAccess(mode: UInt16(content.permissions), group: group ?? "\(content.group)")
    bytes = ClusterFile.goal(of: content.bytes)
    file = try ClusterFile(bytes, name: path)
  }

  var isUnchanged: Bool {
    (try? FileContent(path: path, limit: ConfigurationText.maximumSize)).map { ClusterFile.goal(of: $0.bytes) } == bytes
  }
}

private struct TerminalConsole: OperatorConsole {
  let ssh: SSH
  let asks: Bool

  func say(_ line: String) { Terminal.write(line + "\n") }

  func confirm(_ question: String) -> Bool {
    !asks || ["y", "yes"].contains(Terminal.ask("\(question) [y/N]", nil)?.lowercased() ?? "")
  }
}
