// A paused virtual machine's clock stops too, so only the peers' clocks show the pause. Docs/Design/Detection.md#a-paused-virtual-machine

import Base

/// A pause that is being measured. The heartbeats that queued up show a little more of it each.
struct Standstill: Hashable, Codable, Sendable {
  /// The incarnation whose clock shows it, and how far ours was ahead of that before.
  let bootID: UInt64
  let lead: Duration
  let peer: String
  let end: Instant
  var length: Duration
  var hasCostLease: Bool = false
}
