// The matrix as a table for people and as JSON for machines. Times in JSON are in milliseconds; keys are added, never renamed.

import Base
import FoundationEssentials
import Testbed

package struct MatrixReport {
  private let rows: [Comparison]
  private let verdicts: [Verdict]

  package init(_ rows: [Comparison]) {
    self.rows = rows
    verdicts = rows.map(\.verdict)
  }

  /// The exit status: 0 when each row was judged and passed, 1 when one was missed, else 2.
  package var status: Int32 { missed > 0 ? 1 : passed < rows.count ? 2 : 0 }

  package var text: String {
    var table = TextTable(
      header: [
        "surroundings", "scenario", "kept", "new client out", "open client out", "two masters", "reconnect", "verdict",
      ]
    )
    var remarks: [String] = []
    for (row, verdict) in zip(rows, verdicts) {
      table.add([row.surroundings.rawValue, row.incident.rawValue] + Self.cells(of: row) + [row.word])
      remarks += verdict.reasons.map { "\(verdict.word) \(row.name): \($0)" }
    }
    let legend: [String] = [
      "Each cell is Baton / keepalived, both at their defaults, in the worst run.",
      "Kept: open connections that outlived the run. Out: the longest time for which a client was not served.",
      "Reconnect: from a reset to the answer on a new connection from the same port.",
    ]
    let conclusion =
      "\(passed) of \(rows.count) rows passed, \(rows.count(where: \.isAccepted)) of them with accepted misses; "
      + "\(missed) missed, \(rows.count - passed - missed) not judged."
    let parts: [[String]] = [table.lines, legend, summary.lines, acceptances, remarks, [conclusion]]
    return parts.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
  }

  package func json() throws(DrillError) -> String {
    let entries: [Document.Row] = zip(rows, verdicts).map { row, verdict in
      Document.Row(
        surroundings: row.surroundings.rawValue,
        scenario: row.incident.rawValue,
        verdict: verdict.word.lowercased(),
        reasons: verdict.reasons,
        accepted: row.isAccepted ? row.misses.map(\.text) : [],
        runs: row.runs.map { ["baton": Document.Run($0.baton), "keepalived": Document.Run($0.keepalived)] }
      )
    }
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    do {
      return String(
        decoding: try encoder.encode(Document(schema: 1, passed: status == 0, rows: entries)),
        as: UTF8.self
      )
    } catch {
      throw DrillError("write", "the report", "\(error)")
    }
  }

  private var passed: Int { verdicts.count { $0 == .pass } }

  private var missed: Int { verdicts.count { if case .missed = $0 { true } else { false } } }

  /// A line for each accepted miss, with the number of rows that needed it. One that none needs any more should be removed.
  private var acceptances: [String] {
    AcceptedMiss.all.compactMap { entry in
      let concerned: [Comparison] = rows.filter { $0.accepted.contains(entry) }
      let count: Int = concerned.count { $0.isAccepted && $0.misses.contains { entry.ceilings[$0.harm] != nil } }
      let line = "accepted in \(count) of \(concerned.count) rows of \(entry.incident.rawValue): \(entry.reason)"
      return concerned.isEmpty ? nil : line
    }
  }

  /// One line for each surroundings.
  private var summary: TextTable {
    let budget: String = Comparison.reconnectBudget.readable
    var table = TextTable(header: ["surroundings", "rows passed", "Baton's slowest reconnect (budget \(budget))"])
    for place in Surroundings.allCases {
      let indices: [Int] = rows.indices.filter { rows[$0].surroundings == place }
      guard !indices.isEmpty else { continue }
      let slowest: Duration? = indices.compactMap { rows[$0].slowestReconnect?.measured }.max()
      let passed: Int = indices.count { verdicts[$0] == .pass }
      table.add([place.rawValue, "\(passed) of \(indices.count)", slowest?.readable ?? "no reset"])
    }
    return table
  }

  private static func cells(of row: Comparison) -> [String] {
    guard !row.runs.isEmpty else { return Array(repeating: "", count: 5) }
    return zip(figures(of: row.runs.map(\.baton)), figures(of: row.runs.map(\.keepalived))).map { "\($0) / \($1)" }
  }

  private static func figures(of runs: [RunOutcome]) -> [String] {
    func wait(_ clients: [RunOutcome.Client]) -> String {
      clients.allSatisfy(\.isServed) ? (clients.map(\.wait.measured).max() ?? .zero).readable : "to the end"
    }
    let clients: [RunOutcome.Client] = runs.flatMap(\.clients)
    return [
      String(runs.map { run in run.clients.count { $0.isKept == true } }.min() ?? 0),
      wait(clients.filter { $0.isKept == nil }),
      wait(clients.filter { $0.isKept != nil }),
      (runs.map(\.twoMasters).max() ?? .zero).readable,
      // The address sanitizer finds overlapping copies in Swift 6.3's runtime when this is a key path.
      clients.compactMap { $0.reconnect?.measured }.max()?.readable ?? "-",
    ]
  }
}

private struct Document: Encodable {
  struct Row: Encodable {
    let surroundings: String
    let scenario: String
    let verdict: String
    let reasons: [String]
    let accepted: [String]
    let runs: [[String: Run]]
  }

  struct Run: Encodable {
    let twoMasters: Double
    let standstill: Double
    let clients: [Client]

    init(_ run: RunOutcome) {
      twoMasters = run.twoMasters.milliseconds
      standstill = run.standstill.milliseconds
      clients = run.clients.map { client in
        Client(
          name: client.name,
          kept: client.isKept,
          served: client.isServed,
          wait: client.wait.measured.milliseconds,
          retransmissions: client.retransmissions,
          backoff: client.backoff.milliseconds,
          reconnect: client.reconnect?.measured.milliseconds
        )
      }
    }
  }

  struct Client: Encodable {
    let name: String
    let kept: Bool?
    let served: Bool
    let wait: Double
    let retransmissions: Int
    let backoff: Double
    let reconnect: Double?
  }

  let schema: Int
  let passed: Bool
  let rows: [Row]
}
