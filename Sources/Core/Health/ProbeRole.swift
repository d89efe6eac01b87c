// Probes that query a database's role. The role is decided by the database or its cluster manager, so a clear answer
// needs no second attempt to confirm it. Docs/Design/Primaries.md has the rules.

extension ProbeOutcome {
  /// Whether the outcome proves that the server lacks the required role. Patroni says so with status 503, and a server
  /// that is down has no role. A timeout proves nothing, because a busy primary can be slow.
  package var deniesRole: Bool {
    switch self {
    case .wrongRole, .wrongStatus(503), .refused, .gone: true
    default: false
    }
  }
}

extension [ProbeSpecification] {
  /// Returns whether a node is ineligible if all probes selected by `isMeant` fail, even when all other probes pass.
  package func need(under rule: ProbeRule?, _ isMeant: (ProbeSpecification.Kind) -> Bool) -> Bool {
    let meant: [ProbeSpecification] = filter { isMeant($0.kind) }
    guard !meant.isEmpty else { return false }
    return meant.contains { $0.consequence == .ineligible }
      || rule?.holds { name in !meant.contains { $0.name == name } } == false
  }
}
