/// One finished attempt of a probe.
package struct ProbeResult: Codable, Hashable, Sendable {
  package let outcome: ProbeOutcome
  /// Whether this failure bypasses `fall`: the persistent connection broke and a new one was refused, reset or closed
  /// at once, or both the persistent connection and a new one timed out. Ignored for a success.
  package let isDecisive: Bool
  /// A warning that does not fail the attempt, such as "certificate expires on 2026-12-01".
  package let warning: String?
  /// The points that a success adds to the priority, −254 to 254: the number in a watched file.
  package let weight: Int
  /// The replication state that a database reported, whether or not it has the required role.
  package let evidence: RoleEvidence?
  /// Identifies the listening process that answered a `role: primary` probe, even without a login. Nil if unknown.
  package let listener: UInt64?
  /// Whether the service turned this attempt away, while it is seen to live and has clients on the VIPs.
  package var isFull: Bool = false

  package init(
    outcome: ProbeOutcome,
    isDecisive: Bool = false,
    warning: String? = nil,
    weight: Int = 0,
    evidence: RoleEvidence? = nil,
    listener: UInt64? = nil
  ) {
    self.evidence = evidence
    self.listener = listener
    self.outcome = outcome
    self.isDecisive = isDecisive
    self.warning = warning
    self.weight = weight
  }
}
