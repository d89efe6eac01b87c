// Text for people: styles that become ANSI escapes on a terminal and nothing in a pipe, and tables that line up.

import Base

/// What a piece of text says by its colour. Colour only repeats what the words say.
enum Style: CaseIterable {
  case plain
  case title
  case faint
  case good
  case warning
  case bad

  /// The SGR parameters (ECMA-48, section 8.3.117); nil for plain text.
  fileprivate var parameters: String? {
    switch self {
    case .plain: nil
    case .title: "1"
    case .faint: "2"
    case .good: "32"
    case .warning: "33"
    case .bad: "1;31"
    }
  }
}

/// Where text goes: with or without colour, on lines of limited or unlimited width.
struct Canvas: Equatable {
  /// Whether escapes are wanted.
  var isColoured = false
  /// The columns of a terminal; nil when lines may be of any length.
  var width: Int?

  func paint(_ text: String, _ style: Style) -> String {
    let text: String = Base.printable(text, keepingLines: true)
    guard isColoured, let parameters = style.parameters, !text.isEmpty else { return text }
    return "\u{1b}[\(parameters)m\(text)\u{1b}[0m"
  }

  /// The text with every control character escaped that `paint` cannot have put there.
  func printable(painted text: String) -> String {
    guard isColoured else { return Base.printable(text, keepingLines: true) }
    let styles: [String] = (Style.allCases.compactMap(\.parameters) + ["0"]).map { "[\($0)m" }
    return text.unicodeScalars.split(separator: "\u{1b}", omittingEmptySubsequences: false).enumerated().map {
      index,
      piece in
      let isStyle: Bool = styles.contains { piece.starts(with: $0.unicodeScalars) }
      let escape: String = index == 0 ? "" : isStyle ? "\u{1b}" : Base.printable("\u{1b}")
      return escape + Base.printable(String(piece), keepingLines: true)
    }.joined()
  }
}

extension Canvas {
  /// The same for text that has escapes in it, which take no room. A style that was begun is ended.
  static func cut(painted text: some StringProtocol, to columns: Int) -> String {
    var (result, shown, isEscape, isCut) = ("", 0, false, false)
    let total = text.reduce(into: (count: 0, isEscape: false)) { state, character in
      if character == "\u{1b}" { state.isEscape = true }
      if !state.isEscape { state.count += 1 }
      if state.isEscape, character == "m" { state.isEscape = false }
    }.count
    guard total > columns else { return String(text) }
    for character in text {
      if character == "\u{1b}" { isEscape = true }
      if isEscape {
        result.append(character)
        if character == "m" { isEscape = false }
      } else if shown < columns - 1 {
        result.append(character)
        shown += 1
      } else if !isCut {
        result += "…"
        isCut = true
      }
    }
    return result
  }
}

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

/// A `TextTable` with styles and notes. A narrow terminal cuts the last column, so what matters least stands last.
struct Table {
  private var table: TextTable
  /// By row and column; the heading is row 0.
  private var styles: [[Style]]
  private var notes: [Int: [Cell]] = [:]

  /// A table with these columns; titles that begin with `>` are right-aligned.
  init(_ titles: String...) {
    table = TextTable(
      header: titles.map { $0.hasPrefix(">") ? String($0.dropFirst()) : $0 },
      rightAligned: Set(titles.indices.filter { titles[$0].hasPrefix(">") })
    )
    styles = [titles.map { _ in .faint }]
  }

  /// Whether there are no rows.
  var isEmpty: Bool { styles.count == 1 && notes.isEmpty }

  /// Adds a row; missing cells at its end stay empty.
  mutating func add(_ cells: Cell...) {
    table.add(cells.map(\.text))
    styles.append(cells.map(\.style))
  }

  /// Leaves out the columns with these titles.
  mutating func hide(_ titles: String...) { table.hide(titles) }

  /// Adds a remark about the row above, on a line of its own that no column is widened for.
  mutating func note(_ text: String, _ style: Style = .faint) {
    notes[styles.count - 1, default: []].append(Cell(text, style))
  }

  /// The table's lines, without trailing blanks.
  func lines(on canvas: Canvas) -> [String] {
    let lines: [String] = table.lines(within: canvas.width) { canvas.paint($0, styles[$1][$2]) }
    return lines.enumerated().flatMap { row, line in
      [line]
        + notes[row, default: []].map { note in
          "  " + canvas.paint(canvas.width.map { TextTable.cut(note.text, to: $0 - 2) } ?? note.text, note.style)
        }
    }
  }
}
