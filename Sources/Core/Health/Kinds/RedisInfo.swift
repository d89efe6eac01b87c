// The answer to Redis' `INFO`: lines of `name:value` (https://redis.io/docs/latest/commands/info/).

struct RedisInfo {
  private var fields: [String: String] = [:]

  init(_ text: String) {
    for line in text.utf8.split(whereSeparator: { $0 == 13 || $0 == 10 }) {
      guard let colon = line.firstIndex(of: UInt8(ascii: ":")) else { continue }
      let name = String(decoding: line[..<colon], as: UTF8.self)
      fields[name] = fields[name] ?? String(decoding: line[colon...].dropFirst(), as: UTF8.self)
    }
  }

  // MARK: The section `replication`

  /// A replica calls itself `slave`.
  var role: RedisProbe.Role? {
    switch fields["role"] {
    case "master": .master
    case "slave": .replica
    default: nil
    }
  }

  var replicationID: String? { fields["master_replid"] }

  /// The id before the last change of role. A primary that restarts from a dump has one too.
  private var formerID: String? { fields["master_replid2"].flatMap { $0.allSatisfy { $0 == "0" } ? nil : $0 } }

  private var isLinkUp: Bool { fields["master_link_status"] == "up" }

  /// Whether this replica has yet to reach a primary. Before 6.2, the link then counts as down since 1970.
  var hasNeverConnected: Bool {
    guard role == .replica, !isLinkUp, let seconds = number("master_link_down_since_seconds") else { return false }
    return seconds < 0 || seconds > 1_000_000_000
  }

  // MARK: All sections

  /// Whether the server holds keys that it got as a replica: a dump restores the offset, and an append-only file does
  /// not.
  var hasReplicatedData: Bool {
    let hasKeys: Bool = fields.contains { $0.key.hasPrefix("db") && $0.value.hasPrefix("keys=") }
    return hasKeys && (number("slave_repl_offset") ?? 0 > 1 || fields["aof_enabled"] == "1")
  }

  /// Whether `formerID` comes from a promotion. From 7.0 on a restart sets it too, but then no byte has been
  /// replicated.
  private var hasReplicated: Bool {
    if let bytes = number("total_net_repl_input_bytes") { return bytes > 0 }
    return fields["redis_version"].flatMap { Int($0.prefix { $0 != "." }) }.map { $0 < 7 } ?? false
  }

  /// - Parameter details: All sections, as they were at any time in this role and under this id; nil if the server
  ///   refuses them.
  func evidence(with details: RedisInfo?) -> RoleEvidence? {
    guard let role else { return nil }
    let origin: String? = role == .master && details?.hasReplicated == true ? formerID : nil
    // To give the role to a replica without data is no promotion.
    let isEmpty: Bool = hasNeverConnected && details?.hasReplicatedData != true
    return RoleEvidence(
      role: role == .master ? .primary : .replica,
      instance: isEmpty ? nil : details?.fields["run_id"].map(RoleEvidence.hash),
      history: replicationID.map { .replicationID(RoleEvidence.hash($0), promotedFrom: origin.map(RoleEvidence.hash)) },
      isReplicating: isLinkUp
    )
  }

  private func number(_ name: String) -> Int64? { fields[name].flatMap { Int64($0) } }
}
