// What a sweep has found: the histories that each exception excuses, and those that fail.

/// The sum of a sweep's histories.
package struct SweepReport: Sendable {
  package struct Failure: Sendable {
    package let combination: Combination
    /// The symptom, or the checker that ended the history.
    package let kind: String
    package let text: String
  }

  /// The histories that one exception excuses.
  package struct Excused: Sendable {
    package fileprivate(set) var count: Int = 0
    package fileprivate(set) var first: Combination?
    /// The worst that any of them needed.
    package fileprivate(set) var extent = Extent()
  }

  package let exceptions: Exceptions
  package private(set) var histories: Int = 0
  package private(set) var excused: [Excused]
  package private(set) var failures: [Failure] = []

  package init(_ exceptions: Exceptions) {
    self.exceptions = exceptions
    excused = exceptions.entries.map { _ in Excused() }
  }

  package mutating func add(_ outcome: Outcome, of combination: Combination) {
    histories += 1
    let findings: [Finding] = outcome.findings.filter { $0.harm == nil }
    // Only the first exception that fits counts, so that one which another covers shows as unused.
    for index in Set(findings.compactMap(\.excuses.first)) {
      excused[index].count += 1
      excused[index].first = excused[index].first ?? combination
      for finding in findings where finding.excuses.first == index { excused[index].extent.widen(to: finding.extent) }
    }
    let open: [Finding] = findings.filter(\.excuses.isEmpty)
    failures += open.map { Failure(combination: combination, kind: $0.symptom.rawValue, text: $0.details) }
    if open.isEmpty, let violation = outcome.violation {
      failures.append(Failure(combination: combination, kind: violation.check, text: violation.text))
    }
  }

  /// The exceptions that should have excused something, and did not.
  package func unused(withPairs: Bool) -> [Exceptions.Entry] {
    zip(exceptions.entries, excused).filter { $1.count == 0 && $0.scope <= (withPairs ? .pairs : .singles) }.map(\.0)
  }
}
