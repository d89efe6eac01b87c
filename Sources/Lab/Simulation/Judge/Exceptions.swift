// Reads exceptions.txt, whose head describes the format.

/// The findings that are expected, and why.
package struct Exceptions: Sendable {
  /// How much a history combines: one fault and one setting, two of either, or whatever a random seed draws.
  package enum Scope: Comparable, Sendable { case singles, pairs, seeds }

  package struct Entry: Sendable, CustomStringConvertible {
    package enum Kind: String, Sendable { case limit, fault }

    package let kind: Kind
    package let name: String
    package fileprivate(set) var reason: String = ""
    /// For a limit, the section of the manual that states it.
    package fileprivate(set) var manual: String?
    /// The simplest histories to which it applies.
    package fileprivate(set) var scope: Scope = .singles
    fileprivate var symptoms: Set<Finding.Symptom> = []
    fileprivate var bound = Extent()
    /// One of these must hold, and each of its clauses for another fault.
    fileprivate var conditions: [[Clause]] = []

    package var description: String { "\(kind == .limit ? "limit" : "known fault") \(name)" }

    /// A condition on several faults is there for a broken promise, and must not keep a lesser harm from being counted.
    func excuses(_ finding: Finding) -> Bool {
      symptoms.contains(finding.symptom) && bound.covers(finding.extent)
        && conditions.contains { ($0.count == 1 || finding.harm == nil) && Self.holds($0[...], for: finding.faults) }
    }

    private static func holds(_ clauses: ArraySlice<Clause>, for faults: [[Set<Circumstance>]]) -> Bool {
      guard let first = clauses.first else { return true }
      return faults.indices.contains { index in
        faults[index].contains(where: first.holds)
          && holds(clauses.dropFirst(), for: Array(faults[..<index] + faults[(index + 1)...]))
      }
    }

    private static let unknownWord: String =
      "a word here is no circumstance; there are: "
      + (Fault.Kind.allCases.map(\.rawValue) + Circumstance.Fact.allCases.map(\.rawValue)).joined(separator: " ")

    /// Takes a line of the entry, and returns what is wrong with it.
    fileprivate mutating func read(_ key: Substring, _ value: Substring) -> String? {
      switch key {
      case "why": reason += (reason.isEmpty ? "" : " ") + value
      case "manual": manual = String(value)
      case "needs" where value == "pairs": scope = .pairs
      case "needs" where value == "seeds": scope = .seeds
      case "at-most" where bound != Extent(): return "the entry has a bound already"
      case "at-most":
        guard let extent = Extent(parsing: value) else { return "expected a time, moves or both, as in `3s 2 moves`" }
        bound = extent
      case "finds":
        for word in value.split(separator: " ") {
          guard let symptom = Finding.Symptom(rawValue: String(word)) else { return "`\(word)` is no symptom" }
          symptoms.insert(symptom)
        }
      case "when":
        let clauses: [Clause?] = value.split(separator: ";", omittingEmptySubsequences: false).map(Clause.init)
        guard !clauses.isEmpty, clauses.allSatisfy({ $0 != nil }) else { return Self.unknownWord }
        conditions.append(clauses.compactMap(\.self))
      default: return "expected `why`, `manual`, `finds`, `at-most`, `when`, `needs pairs` or `needs seeds`"
      }
      return nil
    }

    /// Whether it names several faults, and a symptom that breaks no promise however long it lasts.
    fileprivate var namesLesserHarm: Bool {
      conditions.contains { $0.count > 1 } && symptoms.contains { Harm($0).map { $0 != .lateTakeover } ?? false }
    }

    fileprivate var isComplete: Bool {
      !name.isEmpty && !reason.isEmpty && !symptoms.isEmpty && !conditions.isEmpty
        && (kind == .limit) == (manual != nil)
        && symptoms.contains(where: \.isTimed) == (bound.time != nil)
        && symptoms.contains { !$0.isTimed } == (bound.moves != nil)
    }
  }

  /// A condition on the circumstances of one fault.
  fileprivate struct Clause {
    private var terms: [(any: Set<Circumstance>, isWanted: Bool)] = []

    init?(_ text: Substring) {
      for term in text.split(separator: " ") {
        let words: [Circumstance?] = term.trimmingPrefix("!").split(separator: "|").map { Circumstance(String($0)) }
        guard !words.isEmpty, !words.contains(nil) else { return nil }
        terms.append((Set(words.compactMap(\.self)), !term.hasPrefix("!")))
      }
      if terms.isEmpty { return nil }
    }

    func holds(for fault: Set<Circumstance>) -> Bool {
      terms.allSatisfy { $0.any.isDisjoint(with: fault) != $0.isWanted }
    }
  }

  package private(set) var entries: [Entry] = []

  /// The project's exceptions. If the file cannot be read, nothing is excused, and a test says why.
  package static let standard: Exceptions = (try? Exceptions(parsing: standardText)) ?? Exceptions()
  package static let standardText = String(decoding: PackageResources.exceptions_txt, as: UTF8.self)

  package init() {}

  /// The same entries, of which those for a wider scope excuse nothing.
  func within(_ scope: Scope) -> Exceptions {
    var copy: Exceptions = self
    for index in entries.indices where entries[index].scope > scope { copy.entries[index].symptoms = [] }
    return copy
  }

  package init(parsing text: String) throws(ScenarioError) {
    var heads: [Int] = []
    for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
      let words: [Substring] = line.split(separator: " ", maxSplits: 1)
      guard let key = words.first, !key.hasPrefix("#") else { continue }
      let value: Substring = words.dropFirst().first?.drop { $0 == " " } ?? ""
      if let kind = Entry.Kind(rawValue: String(key)) {
        guard !entries.contains(where: { $0.name == value }) else {
          throw ScenarioError(line: index + 1, text: String(line), problem: "an earlier entry has this name")
        }
        entries.append(Entry(kind: kind, name: String(value)))
        heads.append(index + 1)
      } else if let problem = entries.isEmpty
        ? "expected `limit` or `fault`" : entries[entries.count - 1].read(key, value)
      {
        throw ScenarioError(line: index + 1, text: String(line), problem: problem)
      }
    }
    for (entry, line) in zip(entries, heads) where !entry.isComplete {
      let problem: String =
        "an entry needs a name, `why`, `finds`, `when` and `at-most` in the units of its symptoms; "
        + "a limit, unlike a fault, also needs `manual`"
      throw ScenarioError(line: line, text: "\(entry)", problem: problem)
    }
    for (entry, line) in zip(entries, heads) where entry.namesLesserHarm {
      let problem: String = "several faults need an entry only for a broken promise; `simulate harms` counts the rest"
      throw ScenarioError(line: line, text: "\(entry)", problem: problem)
    }
  }
}
