// Checks a response body against text rules as it streams in, without storing the body.

import Protocols

/// The text rules for one response body, with the progress of each search.
package struct BodyCheck {
  private var wanted: [TextSearch] = []
  private var unwanted: [TextSearch] = []
  private var patterns: [PatternSearch] = []
  private var unwantedPatterns: [PatternSearch] = []

  package init(_ rules: [TextRule]) {
    for rule in rules {
      switch rule {
      case .contains(let text): wanted.append(TextSearch(for: text))
      case .lacks(let text): unwanted.append(TextSearch(for: text))
      case .matches(let pattern): patterns.append(PatternSearch(for: pattern))
      case .lacksMatch(let pattern): unwantedPatterns.append(PatternSearch(for: pattern))
      }
    }
  }

  package mutating func feed(_ bytes: some Sequence<UInt8>) {
    for index in wanted.indices { wanted[index].feed(bytes) }
    for index in unwanted.indices { unwanted[index].feed(bytes) }
    for index in patterns.indices { patterns[index].feed(bytes) }
    for index in unwantedPatterns.indices { unwantedPatterns[index].feed(bytes) }
  }

  /// Whether the body so far contains forbidden text or matches a forbidden pattern.
  package var isBroken: Bool { unwanted.contains(where: \.isFound) || unwantedPatterns.contains(where: \.isFound) }

  /// Whether all required texts and patterns have been found in the body so far.
  package var hasSeenAll: Bool { wanted.allSatisfy(\.isFound) && patterns.allSatisfy(\.isFound) }

  /// Whether the body satisfies all rules. Meaningful only once the body is complete.
  package var isKept: Bool {
    !isBroken && wanted.allSatisfy(\.isFound) && patterns.allSatisfy(\.isFoundByEnd)
      && !unwantedPatterns.contains(where: \.isFoundByEnd)
  }
}

extension PatternSearch {
  /// Whether the pattern matches, assuming that the input ends after the bytes fed so far.
  fileprivate var isFoundByEnd: Bool {
    var search = self
    search.finish()
    return search.isFound
  }
}
