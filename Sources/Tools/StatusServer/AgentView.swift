// The input of one answer: what baton-web follows all the time, and the reports that were fetched for the route.

import Control

/// The known state of the agent at one moment.
struct AgentView: Sendable {
  /// The reports that a route needs.
  enum Need: Hashable, Sendable {
    case nothing
    /// A status with at least this group, or with all if it is nil.
    case status(group: String?)
    case services
    /// All that the page shows.
    case page
  }

  /// How long the agent may be silent and still count as responding. It sends a sign of life each second.
  static let patience: Duration = .seconds(2)

  /// The socket that was asked.
  var path: String
  /// When the agent last gave a sign of life, or the first was asked for.
  var heard: ContinuousClock.Instant = .now
  var hasResponded: Bool = false
  /// Why there are no answers; nil while they come, or are awaited.
  var obstacle: ControlError?
  /// The records of the agent's journal, oldest first.
  var events: [EventRecord] = []
  /// The last events of this agent and of those before it, oldest first.
  var history: [EventRecord] = []
  /// Rises with each change other than a sign of life.
  var revision: Int = 0

  var status: StatusReport?
  var services: ServicesReport?
  /// The last failover, and the last change of master after it.
  var changes: [MasterChange] = []
  /// For how much of the last 30 days each group was answered for.
  var availability: [AvailabilityReport] = []

  /// How long ago the agent was last heard.
  func age(at now: ContinuousClock.Instant) -> Duration { now - heard }

  /// Why the reports may not be taken for how things stand; nil when they may.
  func problem(at now: ContinuousClock.Instant = .now) -> ControlError? {
    if let obstacle { return obstacle }
    let age: Duration = age(at: now)
    return hasResponded && age < Self.patience ? nil : .timeout(path: path, after: age)
  }
}
