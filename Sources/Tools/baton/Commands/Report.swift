// `baton report`: the availability of each group, and its outages.

import ArgumentParser
import Control
import System

/// `baton report [GROUP] [--since 30d] [--journal FILE]`
struct Report: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report",
    abstract: "Show the availability and outages of each group.",
    discussion: """
      The report is computed from this node's journal on disk. To cover the periods when this node was down, add the \
      journals of the other nodes, as printed by `baton events --json`:

          ssh beta baton events --json --since 30d > beta.json
          baton report --journal beta.json
      """
  )

  @Argument(help: "Only this group.", completion: .groups)
  var group: String?

  @Option(
    help: ArgumentHelp(
      "Start of the period: \(Moment.forms). Default: 30d.",
      valueName: "time"
    )
  )
  var since: Moment?

  @Option(help: ArgumentHelp("Another node's journal. Repeatable.", valueName: "file"), completion: .file())
  var journal: [String] = []

  @Flag(help: "Print JSON.")
  var json = false

  @OptionGroup var daemon: DaemonOptions

  func validate() throws { try since?.checkIsPast(as: "--since") }

  func run() throws {
    let others = try journal.map(Self.read)
    let reports = try daemon.ask { (client) throws(ControlError) in
      let status = try client.status(group: group)
      let from: Timestamp = min(since?.time ?? status.time + .seconds(-30 * 86_400), status.time)
      let own: [EventRecord] = try client.records(on: status.groups, since: from, beside: others)
      return AvailabilityReport.all(status.groups, [own] + others, from: from, until: status.time)
    }
    if json {
      try daemon.ask { (_) throws(ControlError) in try printJSON(reports, pretty: true) }
    } else {
      Terminal.say(reports.map { availabilityText($0, on: Terminal.canvas) }.joined(separator: "\n"))
    }
  }

  /// Reads another node's journal.
  private static func read(_ path: String) throws -> [EventRecord] {
    let content: FileContent
    do throws(FileError) {
      content = try FileContent(path: path, limit: ControlProtocol.responseLimit * 4)
    } catch {
      Terminal.complain("\(path): \(error.message)", hint: error.suggestion)
      throw Exit.failed
    }
    return try content.bytes.split(separator: UInt8(ascii: "\n")).enumerated().map { number, line in
      do throws(ProtocolError) {
        return try EventRecord(line: Array(line))
      } catch {
        Terminal.complain("\(path):\(number + 1): \(error)", hint: "write it with `baton events --json --since 30d`")
        throw Exit.failed
      }
    }
  }
}
