// The part of the scenarios' command line that compares Baton with keepalived in surroundings.

import ArgumentParser
import Base
import Drill
import Glibc
import Testbed

/// The options of `failover-drill --surroundings`.
struct SurroundingsOptions: ParsableArguments {
  @Option(
    name: .customLong("surroundings"),
    help: ArgumentHelp(
      "Compare Baton with keepalived, both at their defaults, in these surroundings; may be repeated.",
      discussion: "One of \(Self.choices).",
      valueName: "name"
    )
  )
  var names: [String] = []

  @Option(help: ArgumentHelp("With --surroundings: keep the agents' logs here.", valueName: "directory"))
  var logs: String?

  private static let choices: String = (["all"] + Surroundings.allCases.map(\.rawValue)).joined(separator: ", ")

  var isChosen: Bool { !names.isEmpty }

  private var surroundings: [Surroundings] {
    Surroundings.allCases.filter { names.contains("all") || names.contains($0.rawValue) }
  }

  func validate() throws {
    if let unknown = names.first(where: { $0 != "all" && Surroundings(rawValue: $0) == nil }) {
      throw ValidationError("There are no surroundings '\(unknown)'; choose from \(Self.choices).")
    }
    guard logs == nil || isChosen else { throw ValidationError("--logs needs --surroundings.") }
  }

  /// The surroundings and their scenarios, as two tables.
  var list: String {
    var places = TextTable(header: ["surroundings", "what the hosts have"])
    for place in surroundings { places.add([place.rawValue, place.summary]) }
    var incidents = TextTable(header: ["scenario", "what happens"])
    for incident in Incident.allCases { incidents.add([incident.rawValue, incident.summary]) }
    return (places.lines + [""] + incidents.lines).joined(separator: "\n")
  }

  /// - Parameter scenarios: The names of the scenarios; all if there are none.
  /// - Returns: The exit status.
  func drill(_ site: Site, scenarios: [String], repeats: Int, json: Bool) throws(DrillError) -> Int32 {
    var matrix = try Matrix(baton: try Baton(directory: site.programs))
    matrix.surroundings = surroundings
    matrix.incidents = Incident.allCases.filter { scenarios.isEmpty || scenarios.contains($0.rawValue) }
    matrix.repeats = repeats
    matrix.logDirectory = logs
    if let logs {
      try Files.makeDirectory(logs)
      guard access(logs + "/.", W_OK) == 0 else { throw .system("write to", logs) }
    }
    let channel: Int32 = json ? STDERR_FILENO : STDOUT_FILENO
    let count: Int = matrix.surroundings.count * matrix.incidents.count
    write(
      "Compares Baton with keepalived in \(count == 1 ? "one row" : "\(count) rows"), several at a time.",
      to: channel
    )
    let report = MatrixReport(try matrix.run(workspace: site.workspace) { site.narrate($0, to: channel) })
    write(json ? try report.json() : "\n" + report.text, to: STDOUT_FILENO)
    return report.status
  }
}
