// Text for people: styles that become ANSI escapes on a terminal and nothing in a pipe, and lines that fit.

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
  /// The text with each line broken to the width. A line continues below its own text, past a label or an arrow.
  func wrap(_ text: String) -> String {
    guard let width else { return text }
    return text.split(separator: "\n", omittingEmptySubsequences: false).flatMap { (line: Substring) -> [String] in
      let shown: String = unpainted(line)
      guard shown.count > width else { return [String(line)] }
      return brokenLines(String(line), within: width, indent: min(Self.indent(of: shown), width / 2))
    }.joined(separator: "\n")
  }

  private static func indent(of line: String) -> Int {
    let longestLabel: Int = 13
    let start = [Character](line.prefix(longestLabel))
    let labelEnd: Int? = start.indices.dropFirst().last { start[$0] == " " && " ↳→".contains(start[$0 - 1]) }
    return max((labelEnd ?? 1) + 1, line.prefix { $0 == " " }.count)
  }

  /// The canvas for text that will be indented.
  func narrowed(by columns: Int) -> Canvas { Canvas(isColoured: isColoured, width: width.map { $0 - columns }) }
}

/// Blocks of lines as one text, with an empty line between those that have any.
func paragraphs(_ blocks: [[String]]) -> String {
  blocks.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
}
