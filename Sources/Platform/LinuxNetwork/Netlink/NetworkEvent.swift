// What happens to interfaces and addresses, as the kernel tells it: anyone's doing, Baton's own included.
//
// Decoding is apart from the socket and pure but for a memory of interfaces: messages about addresses carry an
// interface's index only, and by the time its last addresses are reported gone, the kernel no longer knows its name.

import CLinux
import CNetlink
import Glibc

/// A change of the host's network.
package enum NetworkEvent: Hashable, Sendable {
  /// An address was added, or one that is there changed its flags or lifetime.
  case addressAdded(InstalledAddress)
  case addressRemoved(InstalledAddress)
  /// An interface appeared or changed: carrier, flags, MAC address, MTU.
  case link(Link)
  /// No interface has this name any more: it was deleted, renamed, or moved to another namespace.
  case linkRemoved(String)
  /// A route of Baton's or a rule of anybody's is gone.
  case routingRemoved
  /// Events were lost. The interfaces have been brought up to date; read the addresses and routes again.
  case overflow
}

/// Turns netlink datagrams into events.
package struct NetworkEventDecoder: Sendable {
  /// The interfaces by index, as far as told.
  private(set) var links: [Int32: Link]

  /// - Parameter links: The interfaces there are.
  package init(links: [Link]) {
    self.links = Dictionary(links.map { ($0.index, $0) }, uniquingKeysWith: { first, _ in first })
  }

  /// The events in one datagram from a monitor's socket. Whatever is damaged or unknown is skipped.
  package mutating func events(in datagram: ArraySlice<UInt8>) -> [NetworkEvent] {
    NetlinkMessage.all(in: datagram).flatMap { events(in: $0) }
  }

  mutating func changed(to link: Link) -> [NetworkEvent] {
    let former = links.updateValue(link, forKey: link.index)?.names ?? []
    return former.filter { !link.names.contains($0) }.map { .linkRemoved($0) } + [.link(link)]
  }

  private func name(of index: Int32) -> String { links[index]?.name ?? "if\(index)" }

  mutating func events(in message: NetlinkMessage) -> [NetworkEvent] {
    switch Int(message.type) {
    case Int(RTM_NEWADDR):
      return InstalledAddress(message, name: { name(of: $0) }).map { [.addressAdded($0)] } ?? []
    case Int(RTM_DELADDR):
      return InstalledAddress(message, name: { name(of: $0) }).map { [.addressRemoved($0)] } ?? []
    case Int(RTM_NEWLINK):
      return Link(message).map { changed(to: $0) } ?? []
    case Int(RTM_DELLINK):
      guard let link = Link(message) else { return [] }
      links.removeValue(forKey: link.index)
      return link.names.map { .linkRemoved($0) }
    case Int(RTM_DELROUTE):
      // The protocol is the sixth byte of struct rtmsg.
      return message.payload.read(UInt8.self, at: 5) == InstalledAddress.batonTag ? [.routingRemoved] : []
    case Int(RTM_DELRULE): return [.routingRemoved]
    case Int(NLMSG_OVERRUN):
      return [.overflow]
    default:
      return []
    }
  }
}
