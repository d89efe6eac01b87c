/// The defaults of a probe's keys.
package enum ProbeDefaults {
  /// The time between two attempts.
  package static let interval: Duration = .seconds(1)
  /// The longest an attempt may take, where the interval is not shorter.
  package static let timeout: Duration = .seconds(1)
  /// Two successes: one could be luck while a service is still starting.
  package static let rise = 2
  /// Three failures: a single lost packet or slow answer moves nothing. A broken persistent connection counts at once.
  package static let fall = 3
  /// The longest time for which a flapping service must stay healthy.
  package static let longestHoldDown: Duration = .seconds(60)
  /// Success and redirection, as in load balancers.
  package static let expectedStatus = [200...399]
  /// A health check needs no privileges.
  package static let user = "nobody"
  /// The longest body that is read, in bytes.
  package static let maximumBody = 1 << 20
}
