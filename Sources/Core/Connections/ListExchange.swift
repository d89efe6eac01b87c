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
  /// This node's connections: those of the VIPs that it has, and the last ones of those that no host has taken.
  private(set) var own: ConnectionList = [:]
  private(set) var broken = BrokenFlows()
  /// Both of these, as the peers get them; nil after a change. A new master tickles all of it.
  private var outgoing: ConnectionList?
  /// Whether connections were ever left out of `own`.
  private(set) var hasOverflowed: Bool = false

  var hasRecipients: Bool { links.values.contains(where: \.isRecipient) }
  /// Whether all recipients have the list.
  var isSettled: Bool { links.values.allSatisfy { !$0.isRecipient || outgoing != nil && $0.sender.isSettled } }
  /// Whether the list fails to reach a recipient.
  var isStalled: Bool { links.values.contains { $0.isRecipient && $0.sender.isStalled } }
  var deadline: Instant? { links.values.filter(\.isRecipient).compactMap(\.sender.retryAt).min() }
  /// The lists of all peers.
  var replicas: [ConnectionList] { links.values.map(\.replica.list) }

  /// Returns the peers' lists and the broken connections for a master to tickle, except those that may be draining.
  func candidates(sparing spared: [IPAddress: Drainers] = [:]) -> [ConnectionList] {
    func undrained(_ list: ConnectionList, of node: WireID?) -> ConnectionList {
      var rest: ConnectionList = list
      for (address, drainers) in spared where node.map(drainers.nodes.contains) ?? true {
        rest[address] = list[address]?.filter { !$0.isDrained(byDefault: drainers.isDefault) }
      }
      return rest
    }
    return links.map { id, link in undrained(link.replica.list, of: id) } + [undrained(broken.all, of: nil)]
  }

  /// - Parameters:
  ///   - peers: The incarnations that the heartbeats have admitted.
  ///   - recipients: The peers that are to get this node's list now.
  ///   - told: The connections that need no more tickles.
  mutating func meet(_ peers: [ListPeer], recipients: Set<WireID>, told: ConnectionList) {
    for peer in peers where links[peer.id]?.peer != peer {
      let former: ConnectionList = links.updateValue(Link(peer: peer), forKey: peer.id)?.replica.list ?? [:]
      for (address, flows) in former { broken.add(flows.subtracting(told[address] ?? []), of: address, from: peer.id) }
      outgoing = nil
    }
    for id in Array(links.keys) { links[id]?.isRecipient = recipients.contains(id) }
  }

  /// Records that this node's connections of a VIP are aborted, except those that the default drain keeps if it runs.
  mutating func markBroken(_ address: IPAddress, isDraining: Bool) {
    let all: Set<Flow> = own[address] ?? []
    let kept: Set<Flow> = isDraining ? all.filter { $0.isDrained(byDefault: true) } : []
    own[address] = kept.isEmpty ? nil : kept
    broken.add(all.subtracting(kept), of: address, from: nil)
    outgoing = nil
  }

  mutating func noteMoves(where hasMoved: (IPAddress) -> Bool) { broken.noteMoves(where: hasMoved) }

  /// - Parameter served: The VIPs whose master can tickle now.
  mutating func reviewBroken(served: Set<IPAddress>, _ plan: ResetPlan) {
    if broken.review(served: served, links.mapValues(\.replica.list), plan) { outgoing = nil }
  }

  /// Replaces what is listed for some VIPs.
  mutating func publish(_ list: ConnectionList, for addresses: Set<IPAddress>) {
    let others: ConnectionList = own.filter { !addresses.contains($0.key) }
    if others.total + list.total > ConnectionList.limit { hasOverflowed = true }
    let new: ConnectionList = Self.fill(others, from: list)
    guard new != own else { return }
    own = new
    outgoing = nil
  }

  /// Adds as many connections to a list as its limit allows.
  private static func fill(_ list: ConnectionList, from more: ConnectionList) -> ConnectionList {
    var list: ConnectionList = list
    var room: Int = ConnectionList.limit - list.total
    // The smaller first, so that a flood of connections to one VIP does not displace those of the others.
    for (address, flows) in more.sorted(by: { $0.value.count < $1.value.count }) where room > 0 {
      let part: Set<Flow> = flows.count <= room ? flows : Set(flows.prefix(room))
      list[address] = list[address]?.union(part) ?? part
      room -= part.count
    }
    return list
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
    let list: ConnectionList = outgoing ?? Self.fill(own, from: broken.all)
    defer { outgoing = list }
    for id in Array(links.keys) {
      guard var link = links.removeValue(forKey: id) else { continue }
      if outgoing == nil { link.sender.isOutdated = true }
      // On all paths, since one may lead in a single direction.
      if link.owesAcknowledgement {
        host.send(.acknowledgement(sequence: link.replica.sequence), to: link.peer, path: nil)
      }
      link.owesAcknowledgement = false
      for message in link.isRecipient ? link.sender.messages(for: list, at: host.now) : [] {
        host.send(message, to: link.peer, path: link.sender.path)
      }
      links[id] = link
    }
  }
}
