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

  /// The server's replication role. Redis reports a replica as `slave`.
  var role: RedisProbe.Role? {
    switch fields["role"] {
    case "master": .master
    case "slave": .replica
    default: nil
    }
  }

  var replicationID: String? { fields["master_replid"] }

  /// The replication id before the last role change. A primary that restarts from a dump has one too.
  private var formerID: String? { fields["master_replid2"].flatMap { $0.allSatisfy { $0 == "0" } ? nil : $0 } }

  private var isLinkUp: Bool { fields["master_link_status"] == "up" }

  /// Whether this replica has never connected to a primary. Redis before 6.2 then reports the link as down since 1970.
  var hasNeverConnected: Bool {
    guard role == .replica, !isLinkUp, let seconds = number("master_link_down_since_seconds") else { return false }
    return seconds < 0 || seconds > 1_000_000_000
  }

  // MARK: All sections

  /// Whether the server holds keys from replication. A restart from a dump restores the replication offset, but a
  /// restart from an append-only file does not, so with AOF any keys count.
  var hasReplicatedData: Bool {
    let hasKeys: Bool = fields.contains { $0.key.hasPrefix("db") && $0.value.hasPrefix("keys=") }
    return hasKeys && (number("slave_repl_offset") ?? 0 > 1 || fields["aof_enabled"] == "1")
  }

  /// Whether `formerID` comes from a promotion. From Redis 7.0 on, a restart also sets that id, but the count of bytes
  /// received by replication is then 0.
  private var hasReplicated: Bool {
    if let bytes = number("total_net_repl_input_bytes") { return bytes > 0 }
    return fields["redis_version"].flatMap { Int($0.prefix { $0 != "." }) }.map { $0 < 7 } ?? false
  }

  /// Returns the server's role, instance and replication history, or nil if it reports no role.
  ///
  /// - Parameter details: The full `INFO`, read at any time since the role or replication id last changed, or nil if
  ///   the server refuses it.
  func evidence(with details: RedisInfo?) -> RoleEvidence? {
    guard let role else { return nil }
    let origin: String? = role == .master && details?.hasReplicated == true ? formerID : nil
    // A replica without data gets no instance id, so that making it primary does not count as a promotion.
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
