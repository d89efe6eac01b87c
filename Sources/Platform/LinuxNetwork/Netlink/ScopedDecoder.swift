// Passes on only the events of the interfaces in a scope. To the reader the others do not exist: an interface that enters
// the scope appears, with its addresses. It then stays until it is deleted, so the reader never has stale knowledge.
//
// A message about another interface costs the same however many there are.

import Base
import CLinux
import CNetlink

/// Turns netlink messages into the events of a scope. Pure.
struct ScopedDecoder: Sendable {
  private var scope: NetworkScope
  private var decoder = NetworkEventDecoder(links: [])
  /// The indexes of the interfaces that the reader knows.
  private(set) var shown: Set<Int32> = []
  /// The addresses of the other interfaces, the oldest first.
  private var hidden: [Int32: [InstalledAddress]] = [:]
  private var doubtful: Set<Int32> = []
  private var hasLinkNews: Bool = false

  /// A bond in a bridge has two.
  private static let mostMasters: Int = 8
  /// How many interfaces are looked at after news of any other. A host's network cards have the lowest indexes.
  private static let foremost: Int = 8

  init(_ scope: NetworkScope) { self.scope = scope }

  /// The interfaces that the reader knows.
  var links: [Link] { shown.sorted().compactMap { decoder.links[$0] } }

  mutating func follow(_ scope: NetworkScope) -> [NetworkEvent] {
    self.scope = scope
    return showAllInScope()
  }

  /// Takes a new reading of the tables. Changes to the addresses of known interfaces are left to the reader.
  mutating func take(links all: [Link], addresses: [InstalledAddress]) -> [NetworkEvent] {
    let former: [Link] = links
    decoder = NetworkEventDecoder(links: all)
    var (gone, changed): ([NetworkEvent], [NetworkEvent]) = ([], [])
    for old in former {
      let new: Link? = decoder.links[old.index]
      gone += old.names.filter { new?.names.contains($0) != true }.map { NetworkEvent.linkRemoved($0) }
      if new == nil { shown.remove(old.index) }
      if let new, new != old { changed.append(.link(new)) }
    }
    // The kernel lists IPv6 addresses with the newest first.
    let ipv4: [InstalledAddress] = addresses.filter { $0.address.family == .v4 }
    let ipv6: [InstalledAddress] = addresses.filter { $0.address.family == .v6 }.reversed()
    hidden = Dictionary(grouping: (ipv4 + ipv6).filter { !shown.contains($0.interfaceIndex) }, by: \.interfaceIndex)
    // The removals come first, since two interfaces may have swapped their names.
    return gone + changed + showAllInScope()
  }

  mutating func events(in message: NetlinkMessage) -> [NetworkEvent] {
    let isAboutLink: Bool = [Int(RTM_NEWLINK), Int(RTM_DELLINK)].contains(Int(message.type))
    let isAboutAddress: Bool = [Int(RTM_NEWADDR), Int(RTM_DELADDR)].contains(Int(message.type))
    // Both struct ifinfomsg and struct ifaddrmsg have the index at 4.
    guard isAboutLink || isAboutAddress, let index = message.payload.read(Int32.self, at: 4) else {
      return decoder.events(in: message)
    }
    let formerMaster: Int32? = decoder.links[index]?.master
    let events: [NetworkEvent] = decoder.events(in: message)
    if isAboutLink {
      hasLinkNews = true
      doubt(from: formerMaster)
      doubt(from: index)
      return select(events, ofLink: index)
    }
    guard shown.contains(index) else { return hide(events, ofLink: index) }
    switch events.first {
    // A VIP says nothing about its interface, and each question competes with the move for the kernel's lock. The
    // exception is an IPv6 VIP that is gone, since IPv6 may have been switched off.
    case .addressAdded(let address)? where address.isOurs: break
    case .addressRemoved(let address)? where address.isOurs && address.address.family == .v4: break
    default: doubtful.insert(index)
    }
    return events
  }

  /// Takes the kernel's answer about one interface.
  mutating func take(_ link: Link) -> [NetworkEvent] {
    guard decoder.links[link.index] != link else { return [] }
    return select(decoder.changed(to: link), ofLink: link.index)
  }

  /// Returns the known interfaces that may have changed without an event, judging by the messages since the last call.
  mutating func takeDoubtful() -> [Int32] {
    if hasLinkNews {
      doubtful.formUnion(shown.filter { decoder.links[$0]?.mark == nil }.sorted().prefix(Self.foremost))
    }
    defer { (doubtful, hasLinkNews) = ([], false) }
    return doubtful.intersection(shown).sorted()
  }

  /// Doubts an interface and the masters above it.
  private mutating func doubt(from first: Int32?) {
    var next: Int32? = first
    for _ in 0...Self.mostMasters {
      guard let index = next else { return }
      if shown.contains(index) { doubtful.insert(index) }
      next = decoder.links[index]?.master
    }
  }

  private mutating func select(_ events: [NetworkEvent], ofLink index: Int32) -> [NetworkEvent] {
    guard let link = decoder.links[index] else {
      hidden[index] = nil
      return shown.remove(index) == nil ? [] : events
    }
    if shown.contains(index) { return events + showRelated(to: link) }
    return isInScope(link) ? show(index) : []
  }

  /// Records the address events of an unknown interface, which may bring it into the scope.
  private mutating func hide(_ events: [NetworkEvent], ofLink index: Int32) -> [NetworkEvent] {
    switch events.first {
    case .addressAdded(let address)?:
      if let position = hidden[index]?.firstIndex(where: { $0.entry == address.entry }) {
        hidden[index]?[position] = address
      } else {
        hidden[index, default: []].append(address)
      }
      return scope.includes(address) ? show(index) : []
    case .addressRemoved(let address)?:
      hidden[index]?.removeAll { $0.entry == address.entry }
      return []
    default: return []
    }
  }

  private func isInScope(_ link: Link) -> Bool {
    scope.includes(link) || hidden[link.index, default: []].contains { scope.includes($0) }
  }

  private mutating func showAllInScope() -> [NetworkEvent] {
    var events: [NetworkEvent] = []
    for link in decoder.links.values.sorted(by: { $0.index < $1.index }) {
      if shown.contains(link.index) {
        events += showRelated(to: link)
      } else if isInScope(link) {
        events += show(link.index)
      }
    }
    return events
  }

  private mutating func show(_ index: Int32?) -> [NetworkEvent] {
    guard let index, let link = decoder.links[index], shown.insert(index).inserted else { return [] }
    var events: [NetworkEvent] = [.link(link)]
    for var address in hidden.removeValue(forKey: index) ?? [] {
      address.interface = link.name
      events.append(.addressAdded(address))
    }
    return events + showRelated(to: link)
  }

  /// Shows the interfaces that are in the scope because this one is.
  private mutating func showRelated(to link: Link) -> [NetworkEvent] {
    guard !scope.hasAllNetworks, !link.hasNeighbours, !scope.announced.isDisjoint(with: link.names) else {
      return show(link.master)
    }
    scope.hasAllNetworks = true
    return showAllInScope()
  }
}
