// A virtual address is a lease, not a setting: this node may answer for what it holds only while it keeps saying so, and
// the kernel enforces it (Docs/Explanation/Lease.md).
//
// The lease is one for the whole node. It begins when the node takes its first group and is renewed with each heartbeat,
// as soon as that has been sent. Its end is counted from the moment at which the node decided, never from the one at
// which the kernel got to hear of it: whatever comes in between only makes it shorter.

import Base

/// This node's right to answer for the addresses that it holds.
package struct Lease: Hashable, Codable, Sendable {
  /// Until when the node may answer, by its own clock; nil before it first spoke. Goes on while nothing is held: a node
  /// that reaches it was late, whatever it holds.
  package private(set) var ends: Instant?
  /// The mandate: until when a majority lets the node answer for the groups that need one. Nil while it has none of those.
  package private(set) var mandate: Instant?
  /// Whether the kernel knows of it, because something is held or about to be.
  package private(set) var isRunning = false
  /// Since when the addresses have had their lifetimes.
  private var refreshedAt: Instant?
  /// How many of them have got a new one since then; nil when all have.
  private var refreshed: Int?

  /// Starts anew, with nothing held yet. The peers count from the last heartbeat that all of them were sent, so it ends
  /// no later than if it had begun with that.
  mutating func begin(at now: Instant, _ timing: Timing) {
    isRunning = true
    refreshedAt = now
    if ends == nil { renew(at: now, timing) }
  }

  /// The node is about to speak, and may answer for as long again from now.
  mutating func renew(at now: Instant, _ timing: Timing) {
    ends = now + timing.heldLease
  }

  /// A majority lets the node answer until then. Whether that is longer than before.
  mutating func grant(until end: Instant) -> Bool {
    guard mandate.map({ $0 < end }) ?? true else { return false }
    mandate = end
    return true
  }

  /// Nothing is held any more that needs a majority.
  mutating func endMandate() { mandate = nil }

  /// Nothing is held any more.
  mutating func end() {
    isRunning = false
    (refreshedAt, refreshed) = (nil, nil)
  }

  /// Whether addresses' lifetimes are to be made longer now.
  func isRefreshDue(at now: Instant, every interval: Duration) -> Bool {
    guard isRunning, let last = refreshedAt else { return false }
    return refreshed != nil || now - last >= interval
  }

  /// The addresses whose turn it is, by their positions among all that are held. A few with each heartbeat, since thousands at
  /// once would hold up what else the kernel is asked for.
  mutating func takeRefresh(of count: Int, atOnce most: Int, at now: Instant) -> Range<Int> {
    if refreshed == nil { refreshedAt = now }
    // Some may have been let go since the last time.
    let start = min(refreshed ?? 0, count)
    let end = min(start + most, count)
    refreshed = end < count ? end : nil
    return start..<end
  }
}

/// Why a lease ended that was to go on.
package enum LeaseLoss: Hashable, Codable, Sendable {
  /// It had run out when the kernel was asked to make it longer.
  case expired
  /// What had run out is the mandate alone.
  case mandateExpired
  /// The kernel refused, for this cause.
  case refused(String)
}

/// How long the kernel keeps an address that nobody refreshes: the last layer of the lease, for when nobody is left.
package struct AddressLifetime: Hashable, Codable, Sendable {
  /// What the kernel is told, a whole number of seconds.
  package let valid: Duration
  /// How old it may get before it is refreshed, with the next heartbeat.
  package let refresh: Duration
  /// How many addresses are refreshed with one heartbeat.
  package let atOnce: Int

  /// Up to so many addresses have the short lifetime behind a gate too.
  private static let fewAddresses: Int = 100

  /// When agent and guardian are both gone, and there is no gate or a firewall reload has removed it, nothing else ends an
  /// answer. So the lifetime is as short as it can be. But each refresh costs the kernel 20 µs an address and every listener
  /// an event, so many addresses rely on their gate. More than a thousand live longer still: the kernel looks through all of
  /// them to refresh one.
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
  func isTooShort(forPaceOf other: AddressLifetime) -> Bool { other.valid * 2 >= valid * 3 }

  /// The latest time after a refresh at which the kernel has removed an address: measured up to 0.7 s late.
  package var latestEnd: Duration { valid + .milliseconds(700) }
}
