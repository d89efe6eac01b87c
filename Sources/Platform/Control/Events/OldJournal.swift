import Base

/// Recovers facts that old releases wrote only as sentences. No other reader may depend on the wording of an event.
enum OldJournal {
  /// 0.1.0 gave a failback no origin. Releases up to 0.4.0 blamed the operator, and only their text tells it apart.
  static func corrected(_ cause: OutageCause) -> OutageCause {
    guard cause.isPlanned, cause.origin == .unknown || cause.text.hasSuffix(": a higher-ranked node returned") else {
      return cause
    }
    return OutageCause(.software, isPlanned: true, cause.text)
  }

  static let addition: String = "added group "

  /// Releases before 0.5.0 have no `group` events, and name groups only among the changes of a reload.
  static func addedGroups(in changes: [String]) -> [String] { names(after: addition, in: changes) }

  static func removedGroups(in changes: [String]) -> [String] { names(after: "removed group ", in: changes) }

  private static func names(after prefix: String, in changes: [String]) -> [String] {
    changes.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
  }
}
