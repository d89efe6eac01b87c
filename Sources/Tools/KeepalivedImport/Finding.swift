// The findings that the import reports about keepalived's files.

import Base

/// One remark of the report.
package struct Finding: Hashable, Sendable {
  /// The outcome for a part of the file, most severe first.
  package enum Kind: Int, CaseIterable, Comparable, Sendable {
    /// It cannot be read, or could mean two things. Nothing is written.
    case mistake
    /// Baton lacks it, and the user must decide what takes its place.
    case decision
    /// It is lost, or keepalived never did what it says.
    case warning
    /// Omitted without loss.
    case dropped
    /// It has become something in Baton's file.
    case translated

    package static func < (a: Kind, b: Kind) -> Bool { a.rawValue < b.rawValue }
  }

  package let kind: Kind
  /// Nil if the finding concerns no particular line.
  package let place: FileLine?
  /// The word of keepalived that it is about; nil for none in particular.
  package let word: String?
  package let text: String
  /// What to do; nil when the text says it or there is nothing to do.
  package let advice: String?
  /// The script with whose quoted path the text begins. The report has one note for each script.
  private(set) var script: String?

  package init(_ kind: Kind, at place: FileLine?, word: String? = nil, _ text: String, advice: String? = nil) {
    (self.kind, self.place, self.word, self.text, self.advice) = (kind, place, word, text, advice)
  }

  func about(script: String?) -> Finding {
    var finding: Finding = self
    finding.script = script
    return finding
  }
}
