// What `ConnectionTracker` needs of its host. Each call may block: the tracker has a thread of its own.

import Base

/// The clock, the kernel, the election and the peers.
package protocol ConnectionHost: AnyObject {
  var now: Instant { get }
  /// The number of TCP sockets of all addresses.
  var socketCount: Int { get }

  /// Lists what the kernel has; nil when it does not say.
  func connections(of addresses: Set<IPAddress>, _ scope: ListingScope) -> [LocalConnection]?
  /// Whether an address is on this host, for whatever reason.
  func has(_ address: IPAddress) -> Bool
  func holders(of groups: Set<String>) -> [String: Holder]
  /// The VIPs for which another host answers ARP or neighbour discovery.
  func answeredElsewhere(_ addresses: [IPAddress]) -> Set<IPAddress>

  /// Ends sockets and conntrack entries, and their ends in local containers. Returns the connections that still existed.
  func abort(_ connections: ArraySlice<LocalConnection>) -> [LocalConnection]
  /// Sends one tickle for each connection; how many are on their way to the client.
  func tickle(_ flows: ArraySlice<Flow>, of address: IPAddress, with tickle: Tickle) -> Int
  /// - Parameter path: Counted round the peer's paths; nil for all of them.
  func send(_ message: ListMessage, to peer: ListPeer, path: Int?)
}

extension ConnectionHost {
  /// Whether another host has an established connection to one of these VIPs now. A local connection may be a probe's.
  /// Returns nil if that is unknown, as for a group without VIPs.
  package func hasClients(on vips: Set<IPAddress>) -> Bool? {
    guard !vips.isEmpty, let found = connections(of: vips, .established) else { return nil }
    return Set(found.lazy.map { $0.flow.remote($0.address.family) }).contains { !has($0) }
  }
}

/// What a listing is for. The last two first wait for the address changes and announcements that are under way.
package enum ListingScope: Sendable {
  /// The routine list: the service's sockets, and NAT entries.
  case served
  /// After a probe's failure: the same as of this moment, without the connections that either end has closed.
  case established
  /// During a drain: the routine list as of this moment, with the handshakes that are under way.
  case draining
  /// After a takeover: the sockets of both ends, and the clients that this host masquerades.
  case sockets
  /// After a release: everything.
  case all
}

/// Where a group is served, as this node sees it.
package enum Holder: Sendable {
  /// This node alone.
  case here
  /// This node, but a peer is silent and nothing has shown that it stopped serving.
  case hereUnverified
  /// This node and another one.
  case contested
  /// Another node, which gets this node's list.
  case elsewhere
  /// A foreign VRRP router, which sends no tickles.
  case elsewhereWithoutList
  case nobody
}
