// A probe's state on the reporting node and on its peers. Part of StatusReport's schema.

/// A probe's result, from its node's heartbeat.
package struct PeerProbeReport: Codable, Hashable, Sendable {
  package var name: String
  /// The kind of its last outcome: `passed`, `connection refused`, …; `unknown` before the first.
  package var outcome: ProbeReport.Outcome

  package init(name: String, outcome: ProbeReport.Outcome) {
    self.name = name
    self.outcome = outcome
  }
}

/// The results of the peers' probes of the reporting node's service.
package struct ProbePeersReport: Codable, Hashable, Sendable {
  /// The value of `peers`.
  package struct Rule: OpenWord {
    package static let both = Self(rawValue: "both")
    package static let either = Self(rawValue: "either")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// One peer's result.
  package struct Finding: Codable, Hashable, Sendable {
    package var node: String
    /// The kind of its last outcome; `unknown` while it has none or is not in contact.
    package var outcome: ProbeReport.Outcome

    package init(node: String, outcome: ProbeReport.Outcome) {
      self.node = node
      self.outcome = outcome
    }
  }

  package var rule: Rule
  /// The verdict once the peers' results are included.
  package var verdict: ProbeReport.Verdict
  package var found: [Finding]

  package init(rule: Rule, verdict: ProbeReport.Verdict, found: [Finding]) {
    self.rule = rule
    self.verdict = verdict
    self.found = found
  }
}

/// One probe of the service on the reporting node.
package struct ProbeReport: Codable, Hashable, Sendable {
  /// The result of the last attempts, after rise and fall.
  package enum Verdict: String, LenientWord {
    case passing
    case failing
    /// No attempt has finished yet.
    case unknown

    package static var standIn: Verdict { .unknown }
  }

  /// The probe's name, unique within the group.
  package var name: String
  package var kind: Kind
  /// The target, such as `127.0.0.1:80` or `GET http://127.0.0.1:80/health`.
  package var target: String
  package var verdict: Verdict
  /// The last attempt's result, in the words of the journal; nil before the first.
  @Nullable package var lastOutcome: Outcome?
  /// How long the last successful attempt took; nil before one.
  @Nullable package var latencyMicroseconds: Int64?
  /// A failing verdict's effect: `ineligible`, `weight -50` for a priority lower by 50, `judge` where a rule decides,
  /// or `ignore`.
  package var consequence: Consequence
  /// Since when the verdict holds; nil while it is unknown.
  @Nullable package var since: Timestamp?
  /// The end of the hold-down of a flapping service; nil without one.
  @Nullable package var heldDownUntil: Timestamp?
  /// An upcoming problem, such as a certificate that expires soon.
  @Nullable package var warning: String?
  /// The peers' results; nil if they do not run this probe.
  @Nullable package var peers: ProbePeersReport?
  /// Why its latest failure does not move the group; nil if no failure is being excused.
  @Nullable package var excuse: ExcuseReport? = nil
  /// Its `when-full`; nil where `keep` is not allowed.
  @Nullable package var whenFull: WhenFull? = nil
  /// Whether the service turns the probe away because it is full.
  package var full: Bool = false

  package init(
    name: String,
    kind: Kind,
    target: String,
    verdict: Verdict,
    lastOutcome: Outcome?,
    latencyMicroseconds: Int64?,
    consequence: Consequence,
    since: Timestamp?,
    heldDownUntil: Timestamp? = nil,
    warning: String? = nil,
    peers: ProbePeersReport? = nil
  ) {
    self.name = name
    self.kind = kind
    self.target = target
    self.verdict = verdict
    self.lastOutcome = lastOutcome
    self.latencyMicroseconds = latencyMicroseconds
    self.consequence = consequence
    self.since = since
    self.heldDownUntil = heldDownUntil
    self.warning = warning
    self.peers = peers
  }
}
