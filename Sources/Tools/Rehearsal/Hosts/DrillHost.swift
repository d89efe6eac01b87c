import Rollout

/// All that a drill asks of a host.
protocol DrillHost {
  /// Nil if the agent does not answer.
  func view() throws(RolloutError) -> NodeView?
  func service(_ name: String) throws(RolloutError) -> ServiceFacts
  func has(program: String) throws(RolloutError) -> Bool
  /// Nil if the host cannot list them.
  func listeningSockets() throws(RolloutError) -> [ListeningSocket]?
  /// Marks the groups' outages as a drill's, or ends the mark if there are none. False if the agent cannot.
  func mark(_ groups: [String], for span: Duration) throws(RolloutError) -> Bool
  /// Arms the undoing, and then carries out the trial's action.
  func begin(_ trial: Trial, on node: NodeView) throws(RolloutError)
  /// Starts the undoing, and does not wait for it.
  func undo() throws(RolloutError)
  /// The parts of a trial that are still in place.
  func remains() throws(RolloutError) -> [String]
}
