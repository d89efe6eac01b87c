// Translates the election for the `ConnectionTracker`, which does not know it. The agent and the simulation share this.

import Base
import Connections
import Election
import Heartbeats
import Settings

extension ConnectionNotice {
  /// Returns nil for an effect that does not concern connections.
  package init?(_ effect: Effect) {
    switch effect {
    case .addAddresses(_, _, let addresses): self = .adding(addresses)
    case .announce(_, let addresses, true), .announceRoutes(_, let addresses, _, false): self = .announcing(addresses)
    case .drainAddresses(_, _, let addresses): self = .draining(addresses)
    case .removeAddresses(_, _, let addresses): self = .removing(addresses)
    case .holdClients(let addresses, let time): self = .holdingClients(addresses, time != nil)
    case .keepSockets(let group, let isOn): self = .keepingSockets(group: group, isOn)
    case .journal(.group(let group, .masterSeen)): self = .masterSeen(group: group)
    case .journal(.group(let group, .rivalSeen)): self = .rivalSeen(group: group)
    default: return nil
    }
  }
}

extension Effect {
  /// Whether the tracker must read the peers and the configuration again.
  package var changesPeers: Bool {
    guard case .journal(let event) = self else { return false }
    switch event {
    case .peerAlive, .peerRestarted, .peerDead, .peerLeft, .peerObituary, .reconfigured: return true
    default: return false
    }
  }
}

extension ConnectionTracker {
  /// Exchanges lists with the peers that are alive and may take a group over.
  package mutating func meet(_ peers: [PeerSession], _ settings: ClusterSettings) {
    let recipients: [PeerSession] = peers.filter { (session: PeerSession) in
      session.isAlive && settings.groups.contains { $0.isResetting && $0.priorities[session.node] != nil }
    }
    let admitted: [ListPeer] = peers.compactMap { session in
      session.bootID.map { ListPeer(id: session.id, bootID: $0) }
    }
    meet(admitted, recipients: Set(recipients.map(\.id)))
  }
}

extension GroupStatus {
  /// Where the group is served, as the node at position `here` sees it.
  package func holder(here: Int, _ peers: [PeerSession]) -> Holder {
    guard state == .master else { return master != nil ? .elsewhere : router != nil ? .elsewhereWithoutList : .nobody }
    if records.indices.contains(where: { $0 != here && records[$0]?.state == .master }) { return .contested }
    // Only votes show that a silent peer does not serve. An unanswered ping may have met a firewall.
    if votes?.isInForce == true { return .here }
    let hasSilentPeer: Bool = peers.contains { (session: PeerSession) in
      guard settings.priorities[session.node] != nil, case .dead(_, _, .silence) = session.liveness else {
        return false
      }
      return true
    }
    return hasSilentPeer ? .hereUnverified : .here
  }
}
