// Why the reporting node does not take a group that has no master, and what the operator can do about it.

package struct ObstacleReport: Codable, Hashable, Sendable {
  /// Each of the three texts is one or more full sentences.
  package var cause: String
  package var wayOut: String
  /// The risk of taking the way out.
  package var risk: String

  package init(cause: String, wayOut: String, risk: String) {
    self.cause = cause
    self.wayOut = wayOut
    self.risk = risk
  }
}
