// Columns of text, as wide as they need to be.

/// Rows under a header.
package struct TextTable {
  private var rows: [[String]]
  private let rightAligned: Set<Int>

  package init(header: [String], rightAligned: Set<Int> = []) { (rows, self.rightAligned) = ([header], rightAligned) }

  /// Adds a row; missing cells at its end stay empty.
  package mutating func add(_ row: [String]) { rows.append(row) }

  /// The header and one line for each row, without trailing blanks.
  package var lines: [String] { painted { text, _, _ in text } }

  /// - Parameter paint: Adds to a cell what takes no room, such as colour. The header is row 0.
  package func painted(by paint: (_ text: String, _ row: Int, _ column: Int) -> String) -> [String] {
    let widths: [Int] = (0..<(rows.map(\.count).max() ?? 0)).map { column in
      rows.map { column < $0.count ? $0[column].count : 0 }.max() ?? 0
    }
    return rows.enumerated().map { row, cells in
      var (line, end): (String, Int) = ("", 0)
      for (column, text) in cells.enumerated() where !text.isEmpty {
        var start: Int = widths[..<column].reduce(0) { $1 == 0 ? $0 : $0 + $1 + 2 }
        if rightAligned.contains(column) { start += widths[column] - text.count }
        line += String(repeating: " ", count: start - end) + paint(text, row, column)
        end = start + text.count
      }
      return line
    }
  }
}
