// A master's kernel must not reset connections that may still be open on another host.
// Docs/Design/Connections.md#holding

import Base
import Settings

/// Whether this host drops its resets for a group's VIPs.
struct ResetHold: Hashable, Codable, Sendable {
  private var isOn = false
  /// When the hold ends. It is extended for as long as this master receives no frames.
  private var unreachedUntil: Instant?

  /// The limit of a hold, which is longer than a switch takes to reboot.
  private static let longest: Duration = .seconds(600)
  /// The time that clients have to answer a tickle, and the interval of the checks afterwards.
  private static let step: Duration = .seconds(1)

  /// - Parameter time: When the kernel ends the hold by itself.
  mutating func begin(for time: Duration, _ settings: GroupSettings, _ pass: inout Pass) {
    isOn = true
    pass.emit(.holdClients(settings.virtualAddresses, for: time))
  }

  mutating func end(_ settings: GroupSettings, _ pass: inout Pass) {
    unreachedUntil = nil
    if exchange(&isOn, with: false) { pass.emit(.holdClients(settings.virtualAddresses, for: nil)) }
  }

  /// Holds again if even the tickles after a final takeover got no answer. The whole network may be down, and this
  /// host's port may return before the old master's.
  mutating func review(takeover: Instant, receivesNothing: Bool, _ settings: GroupSettings, _ pass: inout Pass) {
    if receivesNothing, pass.now - takeover < Self.longest,
      pass.wait(for: .rideThrough, until: takeover + settings.rideThrough + Self.step) == .over
    {
      if unreachedUntil == nil { begin(for: Self.longest, settings, &pass) }
      unreachedUntil = pass.now + Self.step + settings.rideThrough
      pass.wait(for: .rideThrough, until: pass.now + Self.step)
    }
    if pass.wait(for: .rideThrough, until: unreachedUntil) == .over { end(settings, &pass) }
  }
}
