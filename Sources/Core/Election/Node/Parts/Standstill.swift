// A paused virtual machine's clock stops too, so only the peers' clocks show the pause.
// Docs/Design/Detection.md#a-paused-virtual-machine

import Base

/// A pause of this host that is being measured. Each heartbeat that queued up during the pause reveals more of its
/// length.
struct Standstill: Hashable, Codable, Sendable {
  /// The boot id of the peer whose clock shows the pause. `lead` is how far the local clock was ahead of it before.
  let bootID: UInt64
  let lead: Duration
  let peer: String
  let end: Instant
  var length: Duration
  var hasCostLease: Bool = false
}
