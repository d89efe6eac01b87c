// A file as a tree: words, and the block that follows them. Braces count wherever they stand, except in quotes.

import Base

/// A line of the file, with its block if it has one.
struct Statement: Hashable {
  let words: [String]
  let place: FileLine
  /// Nil when there are no braces.
  var block: [Statement]?

  /// The first word, which says what it is.
  var name: String { words.first ?? "" }
  var value: String? { words.dropFirst().first }
  var arguments: [String] { Array(words.dropFirst()) }
  var body: [Statement] { block ?? [] }
}

/// Builds the tree, and notices braces that do not match.
struct StatementParser {
  private(set) var findings: [Finding] = []
  /// The blocks that are open, the outermost first. The last statement of each has the next one as its block.
  private var open: [[Statement]] = [[]]

  /// - Returns: The statements outside of all blocks; nil when blocks nest deeper than `depth`.
  static func parse(_ lines: [SourceLine], depth: Int) -> (statements: [Statement]?, findings: [Finding]) {
    var parser = StatementParser()
    for line in lines {
      for piece in pieces(of: line.text) {
        parser.take(piece, line.place)
        guard parser.open.count - 1 > depth else { continue }
        let text: String = "blocks nest deeper than the limit of \(depth) here"
        return (nil, [Finding(.mistake, at: line.place, text, advice: "add the `}` that are missing above")])
      }
    }
    // A missing brace at the end of the file is unambiguous, and keepalived accepts it.
    while parser.open.count > 1 { parser.close(missing: .warning) }
    return (parser.open.first ?? [], parser.findings)
  }

  private mutating func take(_ piece: String, _ place: FileLine) {
    switch piece {
    case "{": begin(place)
    case "}":
      if open.count > 1 {
        close()
      } else {
        mistake(place, "there is one `}` too many", "remove it, or find the `{` that is missing above")
      }
    default:
      let words = Words.of(piece)
      // A top-level keyword inside a block means a missing brace; everything after it would be misread.
      if KnownWords.beginsOutside(words) {
        while open.count > 1 { close(missing: .mistake) }
      }
      open[open.count - 1].append(Statement(words: words, place: place))
    }
  }

  private mutating func begin(_ place: FileLine) {
    if open[open.count - 1].isEmpty || open[open.count - 1].last?.block != nil {
      mistake(place, "this `{` follows no word", "write what the block is for before it")
      open[open.count - 1].append(Statement(words: ["{"], place: place))
    }
    open.append([])
  }

  /// - Parameter missing: The kind of finding to report for a missing `}`; nil if the brace is present.
  private mutating func close(missing: Finding.Kind? = nil) {
    let block = open.removeLast()
    let last = open[open.count - 1].count - 1
    open[open.count - 1][last].block = block
    let statement = open[open.count - 1][last]
    guard let missing else { return }
    let text = "the block \(quoted(statement.name)) lacks its `}`"
    findings.append(Finding(missing, at: statement.place, text, advice: "add it"))
  }

  private mutating func mistake(_ place: FileLine, _ text: String, _ advice: String) {
    findings.append(Finding(.mistake, at: place, text, advice: advice))
  }

  /// The braces of a line, and what is between them.
  private static func pieces(of line: String) -> [String] {
    let bytes: [UInt8] = Array(line.utf8)
    var pieces: [String] = []
    func add(_ range: Range<Int>) {
      let piece: String = Comment.trimmed(bytes[range])
      if !piece.isEmpty { pieces.append(piece) }
    }
    var start: Int = 0
    var quotes = Quotes()
    for (index, byte) in bytes.enumerated() {
      guard !quotes.take(byte), byte == UInt8(ascii: "{") || byte == UInt8(ascii: "}") else { continue }
      add(start..<index)
      add(index..<index + 1)
      start = index + 1
    }
    add(start..<bytes.count)
    return pieces
  }
}
