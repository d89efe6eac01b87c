// Reads a block's values, records the outcome of each keyword, and reports unknown ones.

import Base

/// Reads one block of a host's file.
struct BlockReader {
  private(set) var section: Section
  /// Which block of a `virtual_server` it is; nil in other sections.
  private var level: Grammar.Level?
  private(set) var findings: [Finding] = []

  init(_ section: Section) { self.section = section }

  /// Reads a block of a `virtual_server`. With a reader for each, the findings would be copied at every level.
  mutating func read(_ block: Statement, as inner: Grammar.Level, _ body: (inout BlockReader, Statement) -> Void) {
    let outer: (Section, Grammar.Level?) = (section, level)
    (section, level) = (.balancer, inner)
    read(block.body, body)
    (section, level) = outer
  }

  /// Hands every statement that keepalived knows here, and that counts, to `body`.
  mutating func read(_ statements: [Statement], _ body: (inout BlockReader, Statement) -> Void) {
    var isAmongStrays = false
    let screening = Screening(statements, in: section, level: level)
    findings += screening.findings
    for statement in screening.statements {
      guard let fate = KnownWords.fate(of: statement.name, in: section) else {
        // A misplaced brace leaves many words without their block. The first one says it for all.
        let finding = Self.unknown(statement, in: section)
        let isStray = finding.kind == .mistake && section == .outside
        if !isStray || !isAmongStrays { findings.append(finding) }
        isAmongStrays = isStray
        continue
      }
      isAmongStrays = false
      report(fate, statement)
      noteAge(of: statement)
      body(&self, statement)
    }
  }

  mutating func report(_ fate: Fate, _ statement: Statement) {
    var advice: String?
    if case .decision(_, let way) = fate { advice = way }
    add(fate.kind, statement, fate.text, advice)
  }

  mutating func noteAge(of statement: Statement) {
    guard let successor = KnownWords.successors[statement.name] else { return }
    add(.dropped, statement, "an old keyword, which keepalived now calls \(quoted(successor))")
  }

  mutating func add(_ kind: Finding.Kind, _ statement: Statement, _ text: String, _ advice: String? = nil) {
    let cause: String? = kind == .mistake ? Typing.advice(for: statement.words) : nil
    findings.append(Finding(kind, at: statement.place, word: statement.name, text, advice: cause ?? advice))
  }

  /// Reports the words of a line of values that its reader has no use for.
  mutating func leaveOut(_ words: some Collection<String>, of line: Statement) {
    guard !words.isEmpty else { return }
    let text: String = "\(quoted(words.joined(separator: " "))) is more than the line takes, and is left out"
    add(.warning, line, text, "write one value in each line, and `#` before a comment")
  }

  mutating func add(_ others: [Finding]) { findings += others }

  // MARK: Values

  mutating func number(_ statement: Statement, in range: ClosedRange<Int>) -> Int? {
    let text = statement.value ?? ""
    if let number = Int(text), range.contains(number) { return number }
    add(.mistake, statement, "expected a number from \(range.lowerBound) to \(range.upperBound), found \(quoted(text))")
    return nil
  }

  /// Seconds, perhaps with a fraction.
  mutating func seconds(_ statement: Statement) -> Duration? {
    let text = statement.value ?? ""
    if let duration = Self.seconds(text) { return duration }
    add(.mistake, statement, "expected a number of seconds, found \(quoted(text))")
    return nil
  }

  static func seconds(_ text: String) -> Duration? {
    // keepalived has no units, so `1m30` is not 90 s.
    guard !text.drop(while: { !$0.isLetter }).contains(where: \.isNumber) else { return nil }
    return try? DurationText.parse((text.hasPrefix(".") ? "0" : "") + text + "s")
  }

  /// The address of a host. A prefix length may follow, and means nothing.
  mutating func address(_ text: String, _ statement: Statement) -> IPAddress? {
    if let address = IPAddress(String(text.prefix { $0 != "/" })) { return address }
    add(.mistake, statement, "expected an IP address, found \(quoted(text))")
    return nil
  }

  /// `on` unless something else stands there.
  static func isOn(_ statement: Statement) -> Bool {
    !["off", "false", "no"].contains(statement.value?.lowercased() ?? "on")
  }

  // MARK: Unknown words

  static func unknown(_ statement: Statement, in section: Section) -> Finding {
    let word = statement.name
    // Omit a keyword that keepalived ignores, unless it could belong to a newer version.
    var kind = Finding.Kind.warning
    let home = KnownWords.otherSections(knowing: word, than: section).first
    let known = KnownWords.words(in: section)
    let advice: String
    let text: String
    if section == .outside, let home {
      kind = .mistake
      text = "\(quoted(word)) is outside of its block"
      advice = "look for a `}` above it that belongs below it" + (home == .balancer ? "" : ", or for a missing `{`")
    } else if let start = known.filter({ word.hasPrefix($0 + "_") && section == .outside }).max(by: {
      $0.count < $1.count
    }) {
      text = "keepalived does not know \(quoted(word)) and does nothing with it"
      advice = "write \(quoted("\(start) \(word.dropFirst(start.count + 1))"))"
    } else {
      text = "keepalived does not know \(quoted(word)) here and does nothing with it"
      let meant = didYouMean(word, among: known)
      if meant == nil, home == nil { kind = .mistake }
      advice = Typing.advice(for: [word]) ?? meant ?? "remove it"
    }
    return Finding(kind, at: statement.place, text, advice: advice)
  }
}
