// Probes that ask a database which role it has. Such an answer is a decision of the database or its manager, and no
// symptom that a second attempt would have to confirm. Docs/Design/Primaries.md has the rules.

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

  /// Whether it asks for a role, or for a state in a Galera cluster.
  package var asksRole: Bool {
    if case .mysql(let probe) = self, probe.galera != nil { true } else { role != nil }
  }
}

extension ProbeOutcome {
  /// Whether this is a clear "no" to a question about the role. Patroni says that with status 503, and a server that is
  /// down has no role. Silence is not clear: a busy primary is slow too.
  var deniesRole: Bool {
    switch self {
    case .wrongRole, .wrongStatus(503), .refused, .gone: true
    default: false
    }
  }
}

extension [ProbeSpecification] {
  /// Whether a node is ineligible while all probes of some kind fail, however the others stand.
  package func need(under rule: ProbeRule?, _ isMeant: (ProbeSpecification.Kind) -> Bool) -> Bool {
    let meant: [ProbeSpecification] = filter { isMeant($0.kind) }
    guard !meant.isEmpty else { return false }
    return meant.contains { $0.consequence == .ineligible }
      || rule?.holds { name in !meant.contains { $0.name == name } } == false
  }
}
