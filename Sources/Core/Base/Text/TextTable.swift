// Columns of text, as wide as they need to be.

/// Rows under a header. Where the width is limited the last column is cut, and left out if too little of it would
/// remain.
package struct TextTable {
  private var rows: [[String]]
  private let rightAligned: Set<Int>
  private var hidden: Set<String> = []

  package init(header: [String], rightAligned: Set<Int> = []) { (rows, self.rightAligned) = ([header], rightAligned) }

  /// Adds a row; missing cells at its end stay empty.
  package mutating func add(_ row: [String]) { rows.append(row) }

  /// Leaves out the columns with these titles.
  package mutating func hide(_ titles: [String]) { hidden.formUnion(titles) }

  /// The header and one line for each row, without trailing blanks.
  package var lines: [String] { lines(within: nil) { text, _, _ in text } }

  /// - Parameter paint: Adds to a cell what takes no room, such as colour. The header is row 0.
  package func lines(within width: Int?, paint: (_ text: String, _ row: Int, _ column: Int) -> String) -> [String] {
    var widths: [Int] = (0..<(rows.map(\.count).max() ?? 0)).map { column in
      rows.map { column < $0.count ? $0[column].count : 0 }.max() ?? 0
    }
    for (column, title) in rows[0].enumerated() where hidden.contains(title) { widths[column] = 0 }
    while widths.last == 0 { widths.removeLast() }
    func offset(of column: Int) -> Int { widths[..<column].reduce(0) { $1 == 0 ? $0 : $0 + $1 + 2 } }
    while let width, let last = widths.last, widths.count > 1, width - offset(of: widths.count - 1) < min(last, 8) {
      widths.removeLast()
    }
    return rows.enumerated().map { row, cells in
      var (line, end): (String, Int) = ("", 0)
      for (column, cell) in zip(widths.indices, cells) where !cell.isEmpty && widths[column] > 0 {
        var (text, start): (String, Int) = (cell, offset(of: column))
        if column == widths.count - 1, let width { text = Self.cut(text, to: width - start) }
        if rightAligned.contains(column) { start += max(widths[column] - text.count, 0) }
        line += String(repeating: " ", count: start - end) + paint(text, row, column)
        end = start + text.count
      }
      return line
    }
  }

  /// `text` cut to `columns`, with an ellipsis when something is missing.
  package static func cut(_ text: String, to columns: Int) -> String {
    text.count <= columns ? text : text.prefix(max(columns - 1, 0)) + "…"
  }
}
