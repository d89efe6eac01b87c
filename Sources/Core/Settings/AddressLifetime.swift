// The `valid_lft` of the VIPs.

/// The kernel's lifetime for an unrefreshed address: the lease's last resort when no Baton process is left.
package struct AddressLifetime: Hashable, Codable, Sendable {
  /// What the kernel is told, a whole number of seconds.
  package let valid: Duration
  /// How old it may get before it is refreshed, with the next heartbeat.
  package let refresh: Duration
  /// How many addresses are refreshed with one heartbeat.
  package let atOnce: Int

  /// Up to so many addresses have the short lifetime behind a gate too.
  private static let fewAddresses: Int = 100

  /// When agent and guardian are both gone, and there is no gate or a firewall reload has removed it, nothing else ends
  /// an answer. So the lifetime is as short as it can be. But each refresh costs the kernel 20 µs an address and every
  /// listener an event, so many addresses rely on their gate. More than a thousand live longer still: the kernel looks
  /// through all of them to refresh one.
  ///
  /// - Parameters:
  ///   - interval: Between two heartbeats, with which the refresh is made. One of them may fail.
  ///   - addresses: How many the configuration has.
  package init(interval: Duration, isGated: Bool, addresses: Int) {
    let usual: Duration = isGated && addresses > Self.fewAddresses ? .seconds(10) : .seconds(1)
    refresh = usual * max(addresses, 1000) / 1000
    // All have had their turn after half of that time.
    atOnce = max(128, Int((Double(addresses) * (interval * 2 / refresh)).rounded(.up)))
    let seconds = max(refresh * 3, interval * 4).components
    valid = .seconds(seconds.seconds + (seconds.attoseconds > 0 ? 1 : 0))
  }

  /// Whether an address that was given this lifetime could expire before its turn comes at the pace of another one.
  package func isTooShort(forPaceOf other: AddressLifetime) -> Bool { other.valid * 2 >= valid * 3 }

  /// The latest time after a refresh at which the kernel has removed an address: measured up to 0.7 s late.
  package var latestEnd: Duration { valid + .milliseconds(700) }
}
