// Whether a host that stays silent is there at all. The kernel's neighbour table remembers one that is off for half a
// minute, so a datagram to it vanishes just as one does in a firewall.

import Base
import Glibc
import LinuxNetwork
import System

/// What asking for a host has shown.
package enum HostPresence: Hashable, Sendable {
  case present
  /// It answers neither ARP nor neighbour discovery, or behind a router no ping.
  case absent
  /// Only root may ask.
  case unknown

  /// Asks a few times, for a second at most.
  init(of address: IPAddress) {
    do throws(Errno) {
      self = try Self.isAnswered(by: address) ? .present : .absent
    } catch {
      self = .unknown
    }
  }

  private static func isAnswered(by address: IPAddress) throws(Errno) -> Bool {
    var probe = try ReachabilityProbe.prepare(for: address, by: nil, through: nil)
    for _ in 0..<5 {
      try probe.ask()
      usleep(200_000)
      if probe.isAnswered() { return true }
    }
    return false
  }
}
