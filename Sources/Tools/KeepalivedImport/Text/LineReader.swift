// From a file's text to the lines that count. keepalived.conf(5) calls it advanced configuration: `include`, lines for
// one host alone (`@lb1 …`), variables (`$NAME=…`), and lines that are written once for many values (`~SEQ`, `~LST`).

import Base

/// Reads a file and all that it includes.
struct LineReader {
  /// The host whose lines are read; nil for none.
  let identity: String?
  private let search: IncludeSearch
  private let limits: ImportLimits
  private(set) var lines: [SourceLine] = []
  private(set) var findings: [Finding] = []
  /// Whether reading has stopped, so that the lines are incomplete. The last finding says why.
  private(set) var hasStopped: Bool = false
  /// The hosts that lines are meant for, in the order in which they appear.
  private(set) var identities: [(name: String, place: FileLine)] = []
  /// The files that an absolute path has led to, with the line that includes each.
  private(set) var absoluteIncludes: [String: FileLine] = [:]
  private(set) var variables = Variables()
  /// The files that are being read, the outermost first.
  private var openFiles: [SourceFile] = []
  private var depth: Int = 0
  private var bytes: Int = 0
  private var generatedLines: Int = 0
  private var includedFiles: Int = 0
  /// How often the sequences around a line repeat it.
  private var repeats: Int = 1

  /// Reads the main file of `search`.
  init(_ search: IncludeSearch, identity: String?, limits: ImportLimits = ImportLimits()) {
    (self.search, self.identity, self.limits) = (search, identity, limits)
    read(search.main)
  }

  private mutating func read(_ file: SourceFile) {
    let outer: String? = variables.values.updateValue(file.directory.isEmpty ? "." : file.directory, forKey: "_PWD")
    openFiles.append(file)
    defer {
      variables.values["_PWD"] = outer
      openFiles.removeLast()
    }
    let top = FileLine(file: file.path, line: 1)
    guard spend(file.text.utf8.count, top) else { return }
    var named: Set<Unicode.Scalar> = []
    var number: Int = 0
    for line in Array(file.text.utf8).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      number += 1
      let place = FileLine(file: file.path, line: number)
      let text: String = plain(Comment.removed(from: line), place, &named)
      if hasStopped { return }
      if variables.continueDefinition(with: text) || text.isEmpty { continue }
      take(text, place, from: file)
    }
    _ = variables.continueDefinition(with: "")
  }

  /// Reports the invalid and look-alike characters in a line, and returns its text.
  ///
  /// - Parameter named: The look-alikes that were reported for this file. A pasted text has them in every line.
  private mutating func plain(_ line: Comment.Rest, _ place: FileLine, _ named: inout Set<Unicode.Scalar>) -> String {
    var line: Comment.Rest = line
    guard !hasStopped, !line.text.isEmpty, fits(line.text, place) else { return "" }
    if line.text.utf8.contains(0) {
      stop(place, "this line has NUL bytes", "save the file as plain text in UTF-8")
    } else if Typing.isOfTemplate(line.text) {
      let text: String = "this is a template, from which something else makes the files of the hosts"
      stop(place, text, "import those files, such as `/etc/keepalived/keepalived.conf` of each host")
    } else if let found = Typing.lookAlike(in: line.text) {
      line = Comment.removed(from: Typing.repaired(line.text).utf8)
      if !line.text.isEmpty, named.insert(found.scalar).inserted {
        let text: String = "this line has \(found), which keepalived takes for a letter"
        mistake(place, text, found.suggestion + ", here and in the rest of the file")
      }
    } else if Typing.mayBeOfTemplate(line.text) {
      let text: String = "the quoted text looks like a template's, and is taken as it stands"
      findings.append(
        Finding(.warning, at: place, text, advice: "if it is one, import the files that are made from it")
      )
    }
    if line.hasOpenQuote, !hasStopped { mistake(place, "a quote is opened and not closed in this line", "close it") }
    return line.text
  }

  private mutating func mistake(_ place: FileLine, _ text: String, _ advice: String?) {
    findings.append(Finding(.mistake, at: place, text, advice: advice))
  }

  /// Processes one line without its comment, including the lines that it expands to.
  private mutating func take(_ text: String, _ place: FileLine, from file: SourceFile) {
    guard !hasStopped, !text.isEmpty, fits(text, place) else { return }
    guard depth < limits.depth else {
      let text: String = "includes, variables and sequences nest deeper than the limit of \(limits.depth) here"
      return stop(place, text, "look for one that refers to itself")
    }
    depth += 1
    defer { depth -= 1 }
    if text.hasPrefix("@") {
      if let rest = meant(text, place) { take(rest, place, from: file) }
    } else if let definition = Definition(text) {
      variables.define(definition, at: place)
    } else if text.hasPrefix("~SEQ") || text.hasPrefix("~LST") {
      repeatLine(text, place, from: file)
    } else if let expanded = expand(text, place) {
      for line in expanded { take(Comment.removed(from: line.utf8).text, place, from: file) }
    } else if let include = Include(text) {
      follow(include, place, from: file)
    } else {
      lines.append(SourceLine(text: text, place: place))
    }
  }

  /// What follows `@lb1` or `@^lb1`, if it is meant for this host.
  private mutating func meant(_ text: String, _ place: FileLine) -> String? {
    let isReversed: Bool = text.hasPrefix("@^")
    let rest: Substring = text.dropFirst(isReversed ? 2 : 1)
    let name = String(rest.prefix { !$0.isWhitespace })
    if !identities.contains(where: { $0.name == name }) { identities.append((name, place)) }
    if identities.count > limits.hosts {
      stop(place, "lines with `@` name more hosts than the limit of \(limits.hosts)", "keep those of one cluster")
    }
    return (name == identity) != isReversed ? String(rest.dropFirst(name.count).drop(while: \.isWhitespace)) : nil
  }

  // MARK: Limits

  private mutating func stop(_ place: FileLine, _ text: String, _ advice: String) {
    if !hasStopped { mistake(place, text, advice) }
    hasStopped = true
  }

  private mutating func fits(_ line: String, _ place: FileLine) -> Bool {
    guard line.utf8.count > limits.lineBytes else { return true }
    let text: String = "this line is longer than the limit of \(limits.lineBytes) bytes, or expands to more"
    stop(place, text, "split it, or look for a variable that refers to itself")
    return false
  }

  private mutating func spend(_ count: Int, _ place: FileLine) -> Bool {
    bytes += count
    guard bytes > limits.bytes else { return true }
    let text: String = "with includes, variables and sequences the text exceeds the limit of \(limits.bytes >> 10) KiB"
    stop(place, text, "look for a file or a variable that is repeated by mistake")
    return false
  }

  /// - Parameter ahead: How many lines are certain to come of these, so that nested sequences are refused before they
  ///   run.
  private mutating func generate(_ count: Int, ahead: Int = 0, _ place: FileLine) -> Bool {
    generatedLines += count
    guard max(generatedLines, ahead) > limits.generatedLines else { return true }
    let text: String = "variables and sequences generate more lines than the limit of \(limits.generatedLines)"
    stop(place, text, "shorten the ranges, or look for a variable that refers to itself")
    return false
  }

  // MARK: Variables, sequences and other files

  /// Expands the variables in a line, which may yield several lines; nil if it has no known variable.
  private mutating func expand(_ text: String, _ place: FileLine) -> [String]? {
    guard let expansion = variables.expand(text, limit: limits.bytes - bytes) else { return nil }
    for name in expansion.unknown.uniqued() {
      let advice: String = "define it, or import the file that comes out when something else fills it in"
      mistake(place, "`${\(name)}` is defined nowhere", advice)
    }
    let size: Int = expansion.lines.reduce(text.utf8.count) { $0 + $1.utf8.count + 1 }
    return spend(size, place) && generate(expansion.lines.count - 1, place) ? expansion.lines : []
  }

  private mutating func repeatLine(_ text: String, _ place: FileLine, from file: SourceFile) {
    // The numbers may be variables themselves.
    let end: String.Index = text.firstIndex(of: ")") ?? text.startIndex
    let head: String = expand(String(text[..<end]), place)?.first ?? String(text[..<end])
    guard !hasStopped, fits(head, place) else { return }
    guard let repetition = Repetition(head + text[end...]) else {
      return mistake(place, "\(quoted(text)) is no sequence", "write, for example, `~SEQ(N, 1, 3) 192.0.2.$N/24`")
    }
    let outer: Int = repeats
    defer { repeats = outer }
    repeats *= repetition.count
    guard generate(repetition.count, ahead: repeats, place), spend(repetition.count * text.utf8.count, place) else {
      return
    }
    for round in 0..<repetition.count where !hasStopped {
      for (name, value) in zip(repetition.names, repetition.values(in: round)) { variables.values[name] = value }
      take(repetition.line, place, from: file)
    }
  }

  private mutating func follow(_ include: Include, _ place: FileLine, from file: SourceFile) {
    guard include.alternatives(upTo: limits.alternatives + 1) <= limits.alternatives else {
      return stop(place, "the pattern has more alternatives than the limit of \(limits.alternatives)", "use `*`")
    }
    let found: IncludeSearch.Result = search.files(for: include, at: place, in: file.directory)
    if let finding = found.finding { findings.append(finding) }
    includedFiles += max(found.files.count, 1)
    if includedFiles > limits.includedFiles {
      let text: String = "more files are included than the limit of \(limits.includedFiles)"
      stop(place, text, "look for files that include each other several times")
    }
    for included in found.files where !hasStopped {
      let name: String = "`\(included.path)`"
      if let problem = included.problem {
        mistake(place, "\(name) is included: \(problem.message)", problem.suggestion)
      } else if openFiles.contains(where: included.isSame) {
        mistake(place, "\(name) includes itself", "remove the line, or narrow its pattern")
      } else {
        if included.isExecutable {
          let text: String = "\(name) is executable; keepalived skips such a file, and the import has read it"
          let advice: String = "if it is executable on the host too, move it away and import again"
          findings.append(Finding(.warning, at: place, word: "include", text, advice: advice))
        }
        if include.pattern.hasPrefix("/") { absoluteIncludes[included.path] = place }
        read(included)
      }
    }
  }
}
