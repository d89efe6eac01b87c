// Tables that line up, and lose nothing on a narrow terminal.

import Base

/// A piece of text in a table.
struct Cell {
  var text: String
  var style = Style.plain

  init(_ text: String, _ style: Style = .plain) {
    self.text = printable(text)
    self.style = style
  }

  /// Stands for "nothing known": a dash reads better than a hole.
  static let none = Cell("-", .faint)
  static let empty = Cell("")
}

/// A `TextTable` with styles and notes. On a terminal the last column wraps, and the columns that do not fit move
/// below their row, so what matters least stands last.
struct Table {
  /// A column is not wrapped into less room than this.
  private static let narrowest: Int = 24

  /// The heading is row 0.
  private var rows: [[Cell]]
  private let rightAligned: Set<Int>
  private var hidden: Set<String> = []
  private var notes: [Int: [Cell]] = [:]

  /// A table with these columns; titles that begin with `>` are right-aligned.
  init(_ titles: String...) {
    rows = [titles.map { Cell($0.hasPrefix(">") ? String($0.dropFirst()) : $0, .faint) }]
    rightAligned = Set(titles.indices.filter { titles[$0].hasPrefix(">") })
  }

  /// Whether there are no rows.
  var isEmpty: Bool { rows.count == 1 && notes.isEmpty }

  /// Adds a row; missing cells at its end stay empty.
  mutating func add(_ cells: Cell...) { rows.append(rows[0].indices.map { $0 < cells.count ? cells[$0] : .empty }) }

  /// Leaves out the columns with these titles.
  mutating func hide(_ titles: String...) { hidden.formUnion(titles) }

  /// Adds a remark about the row above, on a line of its own that no column is widened for.
  mutating func note(_ text: String, _ style: Style = .faint) {
    notes[rows.count - 1, default: []].append(Cell(text, style))
  }

  /// The table's lines, without trailing blanks.
  func lines(on canvas: Canvas) -> [String] {
    let all: [Int] = rows[0].indices.filter { !hidden.contains(rows[0][$0].text) && width(of: $0) > 0 }
    let columns: [Int] = canvas.width.map { fitting(all, into: $0) } ?? all
    var table = TextTable(
      header: columns.map { rows[0][$0].text },
      rightAligned: Set(columns.indices.filter { rightAligned.contains(columns[$0]) })
    )
    for row in rows.dropFirst() { table.add(columns.map { row[$0].text }) }
    let indent: Int = start(after: columns.dropLast())
    let lines: [String] = table.painted { canvas.paint($0, rows[$1][columns[$2]].style) }
    return lines.enumerated().flatMap { (row: Int, line: String) -> [String] in
      let below: [String] =
        moved(all.dropFirst(columns.count), of: row, on: canvas)
        + notes[row, default: []].map { canvas.paint($0.text, $0.style) }
      return (canvas.width.map { brokenLines(line, within: $0, indent: indent) } ?? [line])
        + below.flatMap { canvas.wrap("  " + $0).split(separator: "\n").map(String.init) }
    }
  }

  private func width(of column: Int) -> Int { rows.map { $0[column].text.count }.max() ?? 0 }

  private func start(after columns: ArraySlice<Int>) -> Int { columns.reduce(0) { $0 + width(of: $1) + 2 } }

  /// The first columns, as many as leave enough room for the last of them.
  private func fitting(_ columns: [Int], into limit: Int) -> [Int] {
    guard columns.count > 1, let last: Int = columns.last else { return columns }
    let longestWord: Int = rows.flatMap { unbreakableWords(of: $0[last].text) }.map(\.count).max() ?? 0
    // A long command is left to the terminal, so that one row does not take the column from all others.
    let isProse: Bool = rows.contains { $0[last].text.contains("`") }
    let needed: Int = min(width(of: last), isProse ? Self.narrowest : max(Self.narrowest, longestWord))
    return start(after: columns.dropLast()) + needed <= limit ? columns : fitting(columns.dropLast(), into: limit)
  }

  /// A line with the cells of a row that found no room, each after its title; no line if they say nothing.
  private func moved(_ columns: ArraySlice<Int>, of row: Int, on canvas: Canvas) -> [String] {
    let parts: [String] = columns.compactMap { (column: Int) -> String? in
      let (title, cell): (String, Cell) = (rows[0][column].text, rows[row][column])
      guard row > 0, !cell.text.isEmpty, cell.text != Cell.none.text else { return nil }
      return canvas.paint(title.isEmpty ? "" : "\(title.lowercased()): ", .faint) + canvas.paint(cell.text, cell.style)
    }
    return parts.isEmpty ? [] : [parts.joined(separator: "; ")]
  }
}
