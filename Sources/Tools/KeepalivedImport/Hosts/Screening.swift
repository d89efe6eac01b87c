// Removes and reports everything that a reader would otherwise ignore silently: surplus values, stray blocks, keywords
// in the wrong block, and repetitions without effect. Every statement passes through here first.

import Base

/// The statements of one block that count, and the findings about the rest.
struct Screening {
  private let section: Section
  private let level: Grammar.Level?
  private(set) var findings: [Finding] = []
  /// Nil for one that a later statement has replaced.
  private var kept: [Statement?] = []
  /// Where in `kept` each setting stands.
  private var positions: [Key: Int] = [:]

  private struct Key: Hashable {
    let word: String
    let name: String?
  }

  var statements: [Statement] { kept.compactMap(\.self) }

  init(_ statements: [Statement], in section: Section, level: Grammar.Level?) {
    (self.section, self.level) = (section, level)
    kept.reserveCapacity(statements.count)
    for statement in statements {
      // Any other word is reported as a whole, with all that follows it.
      let fate: Fate? = KnownWords.fate(of: statement.name, in: section)
      guard let fate, fate.kind == .translated || Grammar.readAnyway.contains(statement.name) else {
        kept.append(statement)
        continue
      }
      guard isInPlace(statement), let trimmed = trimmed(statement), hasEffect(trimmed) else { continue }
      checkCharacters(of: trimmed)
      keep(trimmed)
    }
  }

  private mutating func add(_ kind: Finding.Kind, _ statement: Statement, _ text: String, _ advice: String? = nil) {
    findings.append(Finding(kind, at: statement.place, word: statement.name, text, advice: advice))
  }

  private mutating func isInPlace(_ statement: Statement) -> Bool {
    guard let level else { return true }
    let levels: [Grammar.Level] = Grammar.levels(of: statement.name)
    guard !levels.contains(level) else { return true }
    // With a block, servers or checks would be lost; most likely a brace is misplaced.
    let text: String = "\(quoted(statement.name)) has no meaning in \(level.rawValue), and is left out"
    let advice: String = "move it into " + levels.map(\.rawValue).joined(separator: " or ") + ", or check the braces"
    add(statement.block == nil ? .warning : .mistake, statement, text, advice)
    return false
  }

  /// The statement with no more than its reader takes; nil when it lacks something.
  private mutating func trimmed(_ statement: Statement) -> Statement? {
    var name: String { quoted(statement.name) }
    let values: ClosedRange<Int> = Grammar.values(of: statement, in: section)
    let form: Grammar.Block = Grammar.block(of: statement.name, in: section)
    var result: Statement = statement
    if statement.words.count - 1 < values.lowerBound {
      add(.mistake, statement, "\(name) lacks its \(form == .none ? "value" : "name")", "add it, or remove the line")
      if form == .none { return nil }
    }
    if statement.words.count - 1 > values.upperBound {
      result = Statement(words: Array(statement.words[...values.upperBound]), place: statement.place)
      result.block = statement.block
      noteSurplus(Array(statement.words[(values.upperBound + 1)...]), statement, lacksBlock: form != .none)
    }
    if form == .none, statement.block != nil {
      add(.mistake, statement, "\(name) takes no block", "remove the braces, or add the word that they belong to")
      result.block = nil
    }
    for line in statement.body where form == .values && line.block != nil {
      add(.mistake, line, "a line of \(name) takes no block", "add the `}` that ends \(name) above it")
    }
    return result
  }

  private mutating func noteSurplus(_ words: [String], _ statement: Statement, lacksBlock: Bool) {
    let surplus: String = quoted(words.joined(separator: " "))
    if lacksBlock, statement.block == nil {
      add(.mistake, statement, "expected `{` after \(quoted(statement.name)), found \(surplus)", "add the braces")
    } else if let loss = Grammar.loss(after: statement.name) {
      // `script_user root root`: naming the user's own group changes nothing.
      let isOwnGroup: Bool = words.count == 1 && statement.words.dropLast().last == words.first
      add(isOwnGroup ? .dropped : .warning, statement, "\(surplus) is left out: \(loss)")
    } else {
      let advice: String = "write one setting in each line, and `#` before a comment"
      add(.warning, statement, "\(surplus) is more than the keyword takes, and is left out", advice)
    }
  }

  /// False for a value that keepalived complains of and passes over.
  private mutating func hasEffect(_ statement: Statement) -> Bool {
    guard let value = statement.value else { return true }
    if Grammar.refusingZero.contains(statement.name), Double(value) == 0 {
      let meansNone: Bool = ["persistence_timeout", "quorum", "timeout", "misc_timeout"].contains(statement.name)
      add(meansNone ? .dropped : .warning, statement, "keepalived refuses 0 and takes its default")
      return false
    }
    guard let choices = Grammar.choices(of: statement.name), !choices.contains(value) else { return true }
    let advice: String = Typing.advice(for: [value]) ?? "write `\(choices[0])` or `\(choices[1])`"
    add(.warning, statement, "keepalived does not know \(quoted(value)) here, and goes on without the line", advice)
    return false
  }

  /// Paths and commands go into Baton's file as they are, so they must be what they seem.
  private mutating func checkCharacters(of statement: Statement) {
    for word in statement.words where word.utf8.contains(where: { $0 >= 0x80 }) {
      if word.unicodeScalars.contains("\u{fffd}") {
        let text: String = "the value of \(quoted(statement.name)) has bytes that are not UTF-8"
        add(.mistake, statement, text, "convert the file to UTF-8, for example with `iconv`")
      } else if let found = LookAlike.first(in: word) {
        add(.warning, statement, "the value has \(found), and is taken so", "unless that is meant, \(found.suggestion)")
      }
    }
  }

  private mutating func keep(_ statement: Statement) {
    let rule: Grammar.Repetition = Grammar.repetition(of: statement.name, in: section)
    guard rule != .adds else { return kept.append(statement) }
    let key = Key(
      word: Grammar.synonyms[statement.name] ?? statement.name,
      name: Grammar.hasName(statement.name, in: section) ? statement.value : nil
    )
    if let position = positions[key], let earlier = kept[position] {
      guard rule != .merges else {
        kept[position]?.block = earlier.body + statement.body
        return
      }
      // `state BACKUP` does not undo `state MASTER`.
      let firstCounts: Bool = rule == .firstCounts || earlier.words == ["state", "MASTER"]
      noteRepeated(firstCounts ? statement : earlier, counting: firstCounts ? earlier : statement, isFirst: firstCounts)
      if firstCounts { return }
      kept[position] = nil
    }
    positions[key] = kept.count
    kept.append(statement)
  }

  private mutating func noteRepeated(_ ignored: Statement, counting: Statement, isFirst: Bool) {
    guard ignored.words != counting.words || ignored.block != nil else {
      return add(.dropped, ignored, "the same line appears twice")
    }
    let which: String = isFirst ? "first" : "last"
    let text: String =
      "it appears twice; keepalived takes the \(which) one, and so does the import"
    add(.warning, ignored, text, "check that this is the intended one")
  }
}
