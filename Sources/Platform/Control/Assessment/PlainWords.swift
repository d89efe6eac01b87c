// Scripts rely on the words of JSON, the log and the journal, so the plainer words for people replace them only where
// they are shown. That also covers what an older daemon sends.

extension String {
  /// A sentence about a node's state, with `standby` for the state that programs know as `backup`.
  package var withPlainStates: String {
    replacing(" is backup: in maintenance", with: " is in maintenance")
      .replacing(" has been backup for ", with: " has been standby for ")
  }
}

extension EventRecord {
  /// The message as people are shown it.
  package var plainMessage: String {
    guard kind == .transition else { return message }
    return message.replacing(": backup -> ", with: ": standby -> ").replacing(" -> backup", with: " -> standby")
  }
}

extension GroupReport {
  fileprivate static let vacancy: String = "the group had no master"

  /// A node's state as tables show it.
  package func role(for state: State, of node: String) -> String {
    let text: String = word(for: state, of: node)
    return text == State.backup.rawValue ? "not ready" : text
  }
}

extension StatusReport {
  /// A text that has the reason for this node's state in a group, as people are shown it.
  package func plain(_ text: String, about group: GroupReport) -> String {
    let isAtStart: Bool = Duration.milliseconds(uptimeMilliseconds) - (time - group.since) < .seconds(60)
    return (isAtStart ? text.replacing(GroupReport.vacancy, with: "elected at start") : text).withPlainStates
  }

  /// `localState`, as people are shown it.
  package func plainState(in group: GroupReport, for span: String) -> String {
    plain(localState(in: group, for: span), about: group)
  }
}
