// This node's list on its way to the peers, and theirs as they arrive.

import Base

/// The streams to and from all peers.
struct ListExchange {
  /// It lasts as long as both incarnations, also while the peer is silent or not configured: the numbers must never
  /// begin anew.
  private struct Link {
    let peer: ListPeer
    var sender = ListSender()
    var replica = ListReplica()
    var isRecipient: Bool = false
    var owesAcknowledgement: Bool = false
  }

  private var links: [WireID: Link] = [:]
  /// This node's connections: those of the VIPs that it has, and the last ones of those that it has released.
  private(set) var own: ConnectionList = [:]
  /// The connections that peers had listed before they restarted, until a node serves these VIPs.
  private(set) var orphans: ConnectionList = [:]
  /// Whether connections were ever left out of `own`.
  private(set) var hasOverflowed: Bool = false

  var hasRecipients: Bool { links.values.contains(where: \.isRecipient) }
  /// Whether all recipients have the list.
  var isSettled: Bool { links.values.allSatisfy { !$0.isRecipient || $0.sender.isSettled } }
  var deadline: Instant? { links.values.filter(\.isRecipient).compactMap(\.sender.retryAt).min() }
  /// The lists of all peers.
  var replicas: [ConnectionList] { links.values.map(\.replica.list) + [orphans] }

  /// The same without what some peers list for some VIPs. An orphan's peer is not known, so it is left out as well.
  func replicas(sparing spared: [IPAddress: Set<WireID>]) -> [ConnectionList] {
    guard !spared.isEmpty else { return replicas }
    return links.map { id, link in link.replica.list.filter { spared[$0.key]?.contains(id) != true } }
      + [orphans.filter { spared[$0.key] == nil }]
  }

  /// - Parameters:
  ///   - peers: The incarnations that the heartbeats have admitted.
  ///   - recipients: The peers that are to get this node's list now.
  mutating func meet(_ peers: [ListPeer], recipients: Set<WireID>) {
    for peer in peers where links[peer.id]?.peer != peer {
      let former: ConnectionList = links.updateValue(Link(peer: peer), forKey: peer.id)?.replica.list ?? [:]
      if orphans.total + former.total > ConnectionList.limit { orphans = [:] }
      orphans.merge(former) { $0.union($1) }
    }
    for id in Array(links.keys) { links[id]?.isRecipient = recipients.contains(id) }
  }

  mutating func dropOrphans(where isServed: (IPAddress) -> Bool) { orphans = orphans.filter { !isServed($0.key) } }

  /// Replaces what is listed for some VIPs.
  mutating func publish(_ list: ConnectionList, for addresses: Set<IPAddress>) {
    var new: ConnectionList = own.filter { !addresses.contains($0.key) }
    var room: Int = ConnectionList.limit - new.total
    // The smaller first, so that a flood of connections to one VIP does not displace those of the others.
    for (address, flows) in list.sorted(by: { $0.value.count < $1.value.count }) {
      if flows.count > room { hasOverflowed = true }
      guard room > 0 else { break }
      new[address] = flows.count <= room ? flows : Set(flows.prefix(room))
      room -= min(flows.count, room)
    }
    guard new != own else { return }
    own = new
    for id in Array(links.keys) { links[id]?.sender.isOutdated = true }
  }

  /// Takes an authentic message; the VIPs that have new connections now.
  mutating func receive(_ message: ListMessage, from peer: ListPeer) -> Set<IPAddress> {
    guard links[peer.id]?.peer == peer else { return [] }
    switch message {
    case .acknowledgement(let sequence):
      links[peer.id]?.sender.acknowledge(sequence)
      return []
    case .update(let sequence, let changes):
      links[peer.id]?.owesAcknowledgement = true
      return links[peer.id]?.replica.receive(changes, numbered: sequence) ?? []
    }
  }

  /// Sends what is due.
  mutating func transmit(_ host: some ConnectionHost) {
    for id in Array(links.keys) {
      guard var link = links.removeValue(forKey: id) else { continue }
      // On all paths, since one may lead in a single direction.
      if link.owesAcknowledgement {
        host.send(.acknowledgement(sequence: link.replica.sequence), to: link.peer, path: nil)
      }
      link.owesAcknowledgement = false
      for message in link.isRecipient ? link.sender.messages(for: own, at: host.now) : [] {
        host.send(message, to: link.peer, path: link.sender.path)
      }
      links[id] = link
    }
  }
}
