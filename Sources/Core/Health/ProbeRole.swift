// Probes that query a database's role. The role is decided by the database or its cluster manager, so a clear answer
// needs no second attempt to confirm it. Docs/Design/Primaries.md has the rules.

extension ProbeSpecification.Kind {
  /// The role that the server must have; nil when any will do.
  package var role: DatabaseRole? {
    switch self {
    case .postgres(let probe): probe.role
    case .mysql(let probe): probe.role
    case .http(let probe): probe.role
    case .redis(let probe): probe.role.map { $0 == .master ? .primary : .replica }
    case .tcp, .udp, .dns, .grpc, .exec, .watch: nil
    }
  }

  /// Whether the probe requires a database role or a Galera state.
  package var asksRole: Bool {
    if case .mysql(let probe) = self, probe.galera != nil { true } else { role != nil }
  }
}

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
