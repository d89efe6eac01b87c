// The import's final report: each keyword's outcome, losses and open decisions. Duplicates across files are merged.

import Base

package struct ImportReport {
  private let findings: [Finding]
  private let isVerbose: Bool

  /// One misplaced brace, or a file of another kind, can cause an error in every line.
  private static let mostMistakes: Int = 20

  package init(_ findings: [Finding], isVerbose: Bool = false) {
    (self.findings, self.isVerbose) = (findings, isVerbose)
  }

  /// One message, with all keywords and lines to which it applies.
  private struct Entry {
    var words: [String] = []
    var places: [FileLine] = []
    let text: String
    let advice: String?
  }

  /// Mistakes, each as `FILE:LINE: error: what is wrong; what to do`.
  package var mistakes: [String] {
    let all: [String] = findings.filter { $0.kind == .mistake }.map { finding in
      "\(finding.place.map { "\($0): " } ?? "")error: \(finding.text)\(finding.advice.map { "; \($0)" } ?? "")"
    }.map(Self.printable)
    guard !isVerbose, all.count > Self.mostMistakes else { return all }
    let rest: String = "and \(counted(all.count - Self.mostMistakes, "more error")); --verbose lists all"
    return Array(all.prefix(Self.mostMistakes)) + [rest]
  }

  /// The non-empty sections, the most urgent first.
  package var lines: [String] {
    let urgent: [String] = sections([(.decision, "NEEDS YOUR DECISION"), (.warning, "WORTH A LOOK")])
    guard isVerbose else {
      return urgent + ["`--verbose --output -` also lists what was translated, and what Baton does not need.", ""]
    }
    return urgent + sections([(.dropped, "LEFT OUT: not needed with Baton"), (.translated, "TRANSLATED")])
  }

  private func sections(_ titles: [(Finding.Kind, String)]) -> [String] {
    titles.flatMap { kind, title -> [String] in
      let entries = entries(of: kind)
      return entries.isEmpty ? [] : [title] + entries.flatMap { Self.lines(for: $0, kind) } + [""]
    }.map(Self.printable)
  }

  /// With escapes for control characters: findings repeat words of the files, and those may hold anything.
  private static func printable(_ line: String) -> String {
    line.unicodeScalars.map { scalar -> String in
      scalar.properties.generalCategory == .control ? "\\u{\(String(scalar.value, radix: 16))}" : String(scalar)
    }.joined()
  }

  private func entries(of kind: Finding.Kind) -> [Entry] {
    var entries: [Entry] = []
    var positions: [[String?]: Int] = [:]
    for finding in findings where finding.kind == kind && !finding.text.isEmpty {
      let index: Int = positions[[finding.text, finding.advice]] ?? entries.count
      if index == entries.count {
        positions[[finding.text, finding.advice]] = index
        entries.append(Entry(text: finding.text, advice: finding.advice))
      }
      if let word = finding.word { entries[index].words.append(word) }
      if let place = finding.place { entries[index].places.append(place) }
    }
    for index in entries.indices {
      entries[index].words = entries[index].words.uniqued()
      entries[index].places = entries[index].places.uniqued()
    }
    return entries
  }

  private static func lines(for entry: Entry, _ kind: Finding.Kind) -> [String] {
    let words = entry.words.joined(separator: ", ")
    if kind == .translated { return wrapped("\(words) → \(entry.text)") }
    let text = words.isEmpty ? entry.text : "\(words): \(entry.text)"
    guard kind < .dropped else { return wrapped(text) }
    let others = entry.places.count > 1 ? " and \(counted(entry.places.count - 1, "more line"))" : ""
    let place = entry.places.first.map { "\($0)\(others): " } ?? ""
    return wrapped(place + text) + (entry.advice.map { wrapped("→ " + $0, by: 4) } ?? [])
  }

  /// Wraps a text to the usual width of a terminal.
  private static func wrapped(_ text: String, by indentation: Int = 2) -> [String] {
    var lines: [String] = []
    var line = String(repeating: " ", count: indentation)
    for word in text.split(separator: " ") {
      if line.count + word.count >= 100, line.contains(where: { $0 != " " }) {
        lines.append(line)
        line = String(repeating: " ", count: indentation + 2)
      }
      line += (line.last == " " ? "" : " ") + word
    }
    return lines + [line]
  }
}
