// A group's health port on the reporting node. Part of the same schema as StatusReport.

/// The port by which a load balancer finds the master.
package struct HealthPortReport: Codable, Hashable, Sendable {
  package var port: Int
  /// Whether it accepts connections now.
  package var listening: Bool
  /// Why it does not although the group is held; nil when there is no such fault.
  @Nullable package var problem: String?

  package init(port: Int, listening: Bool, problem: String? = nil) {
    self.port = port
    self.listening = listening
    self.problem = problem
  }

  package func note(on node: String) -> String { "health port \(port) is \(listening ? "open" : "closed") on \(node)" }
}
