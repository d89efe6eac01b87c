import Settings

extension Timing {
  /// The minimum time that a takeover waits for the reply to a ping of the VIP, if earlier pings were answered.
  package static let pingTimeout: Duration = .milliseconds(10)
  /// How long a VIP may leave echoes unanswered while ARP is answered, before it counts as not served.
  package static let echoTimeout: Duration = .seconds(2)
  /// How long an echo reply is reused for further pings. Firewalls limit the rate of echoes, often to one or five a
  /// second.
  package static let echoAge: Duration = .milliseconds(500)

  /// A group without a master is reported as vacant after this time, by which any takeover is over.
  static let vacancy: Duration = .seconds(1)
  /// How long a live member is asked for its first report before a takeover. That outlasts heavy loss, and limits the
  /// outage if the report never comes.
  static let firstReport: Duration = .seconds(1)
  /// The extra time for a successor's kernel if only the ineligible node that handed over could serve instead. Giving way
  /// to that node just postpones the move, so a kernel that is merely slow should finish.
  static let takeBackGrace: Duration = .seconds(1)
  /// The pause before the kernel is asked again to remove addresses.
  static let removalRetry: Duration = .seconds(1)
}
