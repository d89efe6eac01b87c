import Settings

extension Timing {
  /// How long a takeover waits at least for the answer to a ping, if the pings before were answered.
  package static let pingTimeout: Duration = .milliseconds(10)
  /// How long a VIP may leave echoes unanswered while ARP is answered, before it counts as not served.
  package static let echoTimeout: Duration = .seconds(2)
  /// How long one echo answers further pings. Firewalls limit the rate of echoes, often to one or five a second.
  package static let echoAge: Duration = .milliseconds(500)

  /// A group without a master is reported as vacant after this time, by which any takeover is over.
  static let vacancy: Duration = .seconds(1)
  /// The pause before the kernel is asked again to remove addresses.
  static let removalRetry: Duration = .seconds(1)
}
