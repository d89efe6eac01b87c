// `baton import`: the files of another program become the first configuration of a cluster.

import ConfigText
import ArgumentParser
import Base
import ConfigFile
import Glibc
import KeepalivedImport
import System

/// `baton import keepalived FILE …`
struct ImportFiles: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import",
    abstract: "Convert a keepalived configuration.",
    discussion: """
      Pass the files of all hosts at once. They rarely contain the hosts' own addresses, so add those with --node:

          baton import keepalived \\
            lb1/keepalived.conf lb2/keepalived.conf \\
            --node lb1=192.0.2.11 --node lb2=192.0.2.12

      The report lists what needs your attention; with --verbose it accounts for every keyword. Nothing \
      that the files refer to is run or changed, and existing files are never overwritten. Parse errors are reported \
      with their line; the exit status is then 5 and nothing is written.
      """
  )

  /// The programs whose configuration can be imported.
  enum Origin: String, CaseIterable, ExpressibleByArgument {
    case keepalived
  }

  @Argument(help: "The source format.")
  var origin: Origin

  @Argument(help: "The keepalived.conf of each host.", completion: .file())
  var files: [String]

  @Option(
    name: .customLong("node"),
    help: ArgumentHelp("A node and its address. Repeatable, in the order of the files.", valueName: "name=address")
  )
  var nodes: [String] = []

  @Option(help: "The name of the cluster.")
  var name = "main"

  enum ElectionProtocol: String, CaseIterable, ExpressibleByArgument {
    case baton, vrrp
  }

  @Option(name: .customLong("protocol"), help: "The election protocol. With vrrp, hosts can be migrated one at a time.")
  var electionProtocol = ElectionProtocol.baton

  @Option(
    name: .shortAndLong,
    help: "The file to write, or - for standard output. The key goes into the same directory."
  )
  var output = FirstFiles.usualPath

  @Flag(help: "Omit keepalived's timeout, for a failover in 0.2 s. Notify scripts then wait until a move is final.")
  var fast: Bool = false

  @Flag(help: "Write the file despite parse errors, omitting what could not be read.")
  var force = false

  @Flag(name: .shortAndLong, help: "Also list what was translated or is not needed, and all errors.")
  var verbose: Bool = false

  func run() throws {
    let isComplete: Bool
    do throws(FirstFilesError) {
      if output != "-" { try FirstFiles(output).check() }
      var options = ImportOptions(nodes: try givenNodes(), name: name, shim: Self.shim)
      options.keepsVRRP = electionProtocol == .vrrp
      options.isFast = fast
      options.readScript = { path in
        (try? FileContent(path: path, limit: 1 << 20)).map { String(decoding: $0.bytes, as: UTF8.self) }
      }
      var paths: [String] = files
      let sources: [SourceFile] = try files.map(Self.read)
      let result = Import(sources, options: options) { (pattern: String, directory: String) -> [SourceFile] in
        let included: [SourceFile] = IncludedFiles.find(pattern, directory)
        paths += included.map(\.path)
        return included
      }
      isComplete = try finish(result, isPrivate: !paths.allSatisfy(Self.isWorldReadable))
    } catch {
      Terminal.complain(error.message, hint: error.hint)
      throw error.exit
    }
    guard isComplete else { throw Exit.invalidConfiguration }
  }

  /// - Parameter isPrivate: Whether a source is closed to some users, and so may have given the result a password.
  /// - Returns: Whether everything could be read.
  private func finish(_ result: Import, isPrivate: Bool) throws(FirstFilesError) -> Bool {
    var findings: [KeepalivedImport.Finding] = result.findings
    var parsed: NodeConfiguration?
    do throws(ConfigurationErrors) {
      parsed = try NodeConfiguration.parse(text: result.text, fileName: output, hostName: "", node: result.nodes.first)
    } catch {
      // A file that lacks what could not be read would only add errors that follow from it.
      let refusals: [Diagnostic] = result.hasMistakes ? [] : error.diagnostics.filter { $0.severity == .error }
      findings += refusals.map { KeepalivedImport.Finding(.mistake, at: nil, $0.message, advice: $0.suggestion) }
    }
    let report = ImportReport(findings, isVerbose: verbose, width: Terminal.canvas.width)
    let mistakes: Int = findings.count { $0.kind == .mistake }
    if mistakes > 0 {
      let outcome: String = force ? "the configuration lacks what they name" : "nothing is written"
      let hint: String = "hint: do what the messages say, or leave out what they name with --force"
      Terminal.complain(
        ["baton: \(counted(mistakes, "mistake")), so \(outcome)"] + report.mistakes + (force ? [] : [hint])
      )
      guard force else { return false }
    }
    let speed: ImportSpeed? = parsed.map {
      ImportSpeed($0.settings, keepalived: result.keepalivedOutages, isFastWanted: fast)
    }
    let text: String = speed?.omitsTimeout == true ? result.fastText : result.text
    let answer: String = "Imported for \(result.nodes.joined(separator: ", "))"
    if output == "-" {
      Terminal.complain([account(answer + ".", report, speed, steps: [])])
      if isPrivate { Self.restrictStandardOutput() }
      Terminal.write(text)
    } else {
      let files = FirstFiles(output)
      try files.write(text: text, isPrivate: isPrivate)
      let written: String = "\(answer): \(files.configuration) and \(files.key) are written."
      let steps = MoveSteps(files, settings: speed?.written)
      Terminal.write(account(written, report, speed, steps: steps.lines))
    }
    return mistakes == 0
  }

  /// The answer, then what changes the outcome, then what to do next.
  private func account(_ answer: String, _ report: ImportReport, _ speed: ImportSpeed?, steps: [String]) -> String {
    let times: [String] =
      speed.map { [$0.outageLine] + (verbose ? $0.probeLines : []) }
      ?? (fast ? ["`--fast` has kept the timeout, since the file does not load."] : [])
    let more: [String] = verbose ? [] : ["`--verbose --output -` also lists what was translated or is not needed."]
    let canvas: Canvas = Terminal.canvas
    let prose: [[String]] = [[answer, report.summary] + times, speed?.notes ?? []]
    // The commands stay on one line each, so that they can be pasted.
    let ending: [String] = (steps + more).map { $0.hasPrefix(" ") ? $0 : canvas.wrap($0) }
    return paragraphs(prose.map { $0.map(canvas.wrap) } + [Array(report.lines.dropLast()), ending])
  }

  private func givenNodes() throws(FirstFilesError) -> [GivenNode] {
    do throws(UnreadableText) {
      return try nodes.map { (text) throws(UnreadableText) in
        let node = try FirstConfiguration.Node(text)
        return GivenNode(name: node.name, address: node.address)
      }
    } catch {
      throw FirstFilesError(message: error.message, hint: error.suggestion, exit: .validationFailure)
    }
  }

  // MARK: Files

  private static func read(_ path: String) throws(FirstFilesError) -> SourceFile {
    do throws(FileError) {
      return SourceFile(path: path, bytes: try FileContent(path: path, limit: ImportLimits().bytes).bytes)
    } catch {
      throw FirstFilesError(message: "\(path): \(error.message)", hint: error.suggestion, exit: Exit.failed)
    }
  }

  /// Whether the modes of the file and of the directories on its path admit every user.
  private static func isWorldReadable(_ path: String) -> Bool {
    guard let walk = try? PathWalk(to: path) else { return false }
    return walk.places.allSatisfy { (place: PathWalk.Entry) -> Bool in
      let needed: mode_t = place.isDirectory ? 0o011 : 0o044
      return place.mode & needed == needed
    }
  }

  /// A shell creates the target of `>` with the user's umask.
  private static func restrictStandardOutput() {
    var status = stat()
    guard fstat(STDOUT_FILENO, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return }
    fchmod(STDOUT_FILENO, status.st_mode & 0o700)
  }

  /// The program for notify scripts: that of the package, unless `make install` has put one elsewhere.
  private static var shim: String {
    let local = "/usr/local/lib/baton/keepalived-notify"
    return access(local, X_OK) == 0 ? local : ImportOptions.usualShim
  }
}
