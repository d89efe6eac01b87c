// Why another host is not heard, tried from here: its kernel, a router or a firewall often says so when asked. A
// datagram that is no heartbeat is enough for that, and batond throws it away.

import Base
import Glibc
import System

/// What comes back from an address of another host.
package enum PeerTrial: Hashable, Sendable {
  /// The host is there, and nothing listens on the port.
  case closed
  /// This host or one on the way says that it cannot be reached.
  case failed(Errno)
  /// Nothing, as where batond listens; or where everything is dropped.
  case silent(HostPresence)

  /// Slightly longer than the kernel's neighbour resolution (arp(7): three requests, a second apart).
  private static let patience: Int32 = 3_500
  /// A host refuses one datagram a second (icmp(7), icmp_ratelimit), and the agent's heartbeats compete for that
  /// answer.
  private static let pace: Int32 = 25

  /// Sends datagrams, and waits for a refusal for some seconds at most.
  package init(from own: IPAddress, to address: IPAddress, port: UInt16) {
    do throws(Errno) {
      self = try Self.ask(own, address, port)
    } catch {
      self = error.code == ECONNREFUSED ? .closed : .failed(error)
    }
  }

  private static func ask(_ own: IPAddress, _ address: IPAddress, _ port: UInt16) throws(Errno) -> PeerTrial {
    let family = address.family == .v4 ? AF_INET : AF_INET6
    let socket = try OwnedDescriptor.socket(family: family, type: Int32(SOCK_DGRAM.rawValue), protocolNumber: 0)
    // Without this, the kernel tells of a closed port alone (ip(7), ipv6(7)).
    if address.family == .v4 {
      setSocketOption(socket.number, level: Int32(IPPROTO_IP), IP_RECVERR, to: 1)
    } else {
      setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_RECVERR, to: 1)
    }
    let isReady =
      SocketName(own).with { bind(socket.number, $0, $1) } == 0
      && SocketName(address, port: port).with { connect(socket.number, $0, $1) } == 0
    guard isReady else { throw .current }
    var watched = pollfd(fd: socket.number, events: Int16(POLLIN), revents: 0)
    for _ in 0..<patience / pace {
      guard send(socket.number, "?", 1, 0) == 1 else { throw .current }
      guard poll(&watched, 1, pace) > 0 else { continue }
      var byte: UInt8 = 0
      guard recv(socket.number, &byte, 1, 0) >= 0 else { throw .current }
      return .silent(.present)
    }
    return .silent(HostPresence(of: address))
  }

  /// What to think of it.
  package var explanation: String {
    switch self {
    case .closed: "the host is up, but batond is not listening on the heartbeat port"
    case .failed(let cause) where cause.code == EHOSTUNREACH:
      "host unreachable: check its power, the cable and the switch"
    case .failed(let cause) where cause.code == EPERM: "blocked by this host's firewall"
    case .failed(let cause): "\(cause)"
    case .silent(.absent): "the host does not answer at all: check its power, the cable and the switch"
    case .silent(.present): "the host is up, but a firewall drops the heartbeats, or batond there rejects them"
    case .silent(.unknown): "no reply; run `baton diagnose` as root to learn whether the host is up"
    }
  }
}
