// What a sweep has found: the histories that each exception excuses, and those that fail.

/// The sum of a sweep's histories.
package struct SweepReport: Sendable {
  package struct Failure: Sendable {
    package let combination: Combination
    /// The symptom, or the checker that ended the history.
    package let kind: String
    package let text: String
  }

  package let exceptions: Exceptions
  package private(set) var histories: Int = 0
  /// How many histories each exception excuses, and the first of them.
  package private(set) var excused: [(count: Int, first: Combination?)]
  package private(set) var failures: [Failure] = []

  package init(_ exceptions: Exceptions) {
    self.exceptions = exceptions
    excused = exceptions.entries.map { _ in (0, nil) }
  }

  package mutating func add(_ findings: [Finding], _ violation: Violation?, of combination: Combination) {
    histories += 1
    // Only the first exception that fits counts, so that one which another covers shows as unused.
    for index in Set(findings.compactMap(\.excuses.first)) {
      excused[index] = (excused[index].count + 1, excused[index].first ?? combination)
    }
    let open: [Finding] = findings.filter(\.excuses.isEmpty)
    failures += open.map { Failure(combination: combination, kind: $0.symptom.rawValue, text: $0.text) }
    if open.isEmpty, let violation {
      failures.append(Failure(combination: combination, kind: violation.check, text: violation.text))
    }
  }

  /// The exceptions that should have excused something, and did not.
  package func unused(withPairs: Bool) -> [Exceptions.Entry] {
    zip(exceptions.entries, excused).filter { $1.count == 0 && (withPairs || !$0.needsPairs) }.map(\.0)
  }
}
