// The import's final report: each keyword's outcome, losses and open decisions. Duplicates across files are merged.

import Base

package struct ImportReport {
  private let findings: [Finding]
  private let isVerbose: Bool
  private let width: Int

  /// One misplaced brace, or a file of another kind, can cause an error in every line.
  private static let mostMistakes: Int = 20

  /// - Parameter width: The columns of the terminal, if there is one.
  package init(_ findings: [Finding], isVerbose: Bool = false, width: Int? = nil) {
    (self.findings, self.isVerbose, self.width) = (findings, isVerbose, min(width ?? 100, 100))
  }

  /// One note, with all keywords and lines to which it applies.
  private struct Entry {
    var findings: [Finding]

    var kind: Finding.Kind { findings.map(\.kind).min() ?? .translated }
    var words: [String] { findings.compactMap(\.word).uniqued() }
    var places: [FileLine] { findings.compactMap(\.place).uniqued() }
    var advice: [String] { findings.compactMap(\.advice).uniqued() }

    /// Only the findings about a script differ in their texts, and each of those begins with its path.
    var text: String {
      let texts: [String] = findings.map(\.text).uniqued()
      let path: String = quoted(findings[0].script ?? "")
      return texts[0] + texts.dropFirst().map { "; it also\($0.trimmingPrefix(path))" }.joined()
    }
  }

  /// One sentence that counts the notes which the user has to read.
  package var summary: String {
    let kinds: [Finding.Kind] = entries(of: [.decision, .warning]).map(\.kind)
    let (decisions, warnings): (Int, Int) = (kinds.count { $0 == .decision }, kinds.count { $0 == .warning })
    let parts: [String?] = [
      decisions > 0 ? counted(decisions, "note needs", plural: "notes need") + " your decision" : nil,
      warnings > 0 ? counted(warnings, "note is", plural: "notes are") + " worth a look" : nil,
    ]
    return kinds.isEmpty ? "Nothing needs your decision." : parts.compactMap(\.self).joined(separator: ", and ") + "."
  }

  /// Mistakes, each as `FILE:LINE: error: what is wrong; what to do`.
  package var mistakes: [String] {
    let all: [String] = findings.filter { $0.kind == .mistake }.map { finding in
      "\(finding.place.map { "\($0): " } ?? "")error: \(finding.text)\(finding.advice.map { "; \($0)" } ?? "")"
    }.map { printable($0) }
    guard !isVerbose, all.count > Self.mostMistakes else { return all }
    let rest: String = "and \(counted(all.count - Self.mostMistakes, "more error")); --verbose lists all"
    return Array(all.prefix(Self.mostMistakes)) + [rest]
  }

  /// The non-empty sections, the most urgent first.
  package var lines: [String] {
    let urgent: [String] = sections([(.decision, "NEEDS YOUR DECISION"), (.warning, "WORTH A LOOK")])
    guard isVerbose else { return urgent }
    return urgent + sections([(.dropped, "LEFT OUT: not needed with Baton"), (.translated, "TRANSLATED")])
  }

  private func sections(_ titles: [(Finding.Kind, String)]) -> [String] {
    let all: [Entry] = entries(of: titles.map(\.0))
    return titles.flatMap { kind, title -> [String] in
      let entries: [Entry] = all.filter { $0.kind == kind }
      return entries.isEmpty ? [] : [title] + entries.flatMap { lines(for: $0, kind) } + [""]
    }
  }

  private func entries(of kinds: [Finding.Kind]) -> [Entry] {
    var entries: [Entry] = []
    var positions: [[String?]: Int] = [:]
    for kind in kinds {
      for finding in findings where finding.kind == kind && !finding.text.isEmpty {
        let key: [String?] = finding.script.map { [$0] } ?? [finding.text, finding.advice, String(kind.rawValue)]
        let index: Int = positions[key] ?? entries.count
        if index == entries.count {
          positions[key] = index
          entries.append(Entry(findings: []))
        }
        entries[index].findings.append(finding)
      }
    }
    return entries
  }

  private func lines(for entry: Entry, _ kind: Finding.Kind) -> [String] {
    let words = entry.words.joined(separator: ", ")
    if kind == .translated { return wrapped("\(words) → \(entry.text)") }
    let text = words.isEmpty ? entry.text : "\(words): \(entry.text)"
    guard kind < .dropped else { return wrapped(text) }
    let others = entry.places.count > 1 ? " and \(counted(entry.places.count - 1, "more line"))" : ""
    let place = entry.places.first.map { "\($0)\(others): " } ?? ""
    return wrapped(place + text) + entry.advice.flatMap { wrapped("→ " + $0, by: 4) }
  }

  private func wrapped(_ text: String, by indentation: Int = 2) -> [String] {
    brokenLines(String(repeating: " ", count: indentation) + printable(text), within: width, indent: indentation + 2)
  }
}
