/// The result of a rule, and of an action or a new fact that may call for one.
enum RuleResult {
  /// Something that rules read has changed, so the group must be evaluated again.
  case changed
  /// Nothing has changed that needs another evaluation.
  case settled
}

/// Whether something is due now. A pending wait may be one for a time, for an answer, or for a cause that has not come.
enum Wait {
  case pending
  case over
}
