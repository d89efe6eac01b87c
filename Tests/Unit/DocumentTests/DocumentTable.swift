// The documents describe in tables what the code owns. Each such table stands below a comment with its name, such as
// `<!-- table: verdicts -->`. The tests of this target compare them with the code.

import Foundation
import Testing

/// A table of a document.
struct DocumentTable: Sendable {
  /// The name in the comment.
  let name: String
  private let columns: [String]
  private let cells: [[String]]

  /// All tables with a name, in all documents.
  static let all: [DocumentTable] = {
    let project = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../..")
    let files = FileManager.default.enumerator(
      at: project.appendingPathComponent("Docs"),
      includingPropertiesForKeys: nil
    )
    return (files?.allObjects ?? []).compactMap { $0 as? URL }
      .filter { $0.pathExtension == "md" }
      .compactMap { try? String(contentsOf: $0, encoding: .utf8) }
      .flatMap(tables)
  }()

  /// The table of this name.
  static func named(_ name: String) throws -> DocumentTable {
    try #require(all.first { $0.name == name }, "no document has a table \(name)")
  }

  /// The rows, each with the text of these columns.
  func rows(_ names: String...) throws -> [[String]] {
    let indices = try names.map { name in
      try #require(columns.firstIndex(of: name), "the table \(self.name) has no column \(name)")
    }
    return cells.map { row in indices.map { row.indices.contains($0) ? row[$0] : "" } }
  }

  private static func tables(in document: String) -> [DocumentTable] {
    let lines = document.split(separator: "\n")
    return lines.indices.compactMap { index in
      guard let comment = lines[index].wholeMatch(of: /<!-- table: (.+) -->/) else { return nil }
      let rows = lines[(index + 1)...].prefix { $0.hasPrefix("|") }.map(row)
      return DocumentTable(name: String(comment.1), columns: rows.first ?? [], cells: Array(rows.dropFirst(2)))
    }
  }

  private static func row(_ line: Substring) -> [String] {
    line.split(separator: "|", omittingEmptySubsequences: false).dropFirst().dropLast()
      .map { $0.trimmingCharacters(in: .whitespaces) }
  }
}

/// The text without the marks of code.
func plain(_ cell: String) -> String { cell.replacingOccurrences(of: "`", with: "") }

/// What stands between the marks of code, in order.
func codes(in cell: String) -> [String] { cell.matches(of: /`([^`]+)`/).map { String($0.1) } }

/// Fails with what only one of them has; the order means nothing.
func expectSame<Row: Equatable>(
  _ documented: [Row],
  _ coded: [Row],
  sourceLocation: SourceLocation = #_sourceLocation
) {
  #expect(documented.filter { !coded.contains($0) } == [], "only in the document", sourceLocation: sourceLocation)
  #expect(coded.filter { !documented.contains($0) } == [], "only in the code", sourceLocation: sourceLocation)
}
