// The questions with which a node checks a link that its heartbeats can bypass, and their results.
// Docs/Design/Detection.md#silent-links

import Base

/// One round of ARP requests or neighbour solicitations on an interface.
package struct LinkQuestion: Hashable, Codable, Sendable {
  package let interface: String
  /// The hosts to ask; may be empty.
  package let hosts: [IPAddress]
  /// Whether the host has answered the last round, so that it can be asked by unicast.
  package let isRoutine: Bool
  package let wantsSurvey: Bool

  package init(interface: String, hosts: [IPAddress], isRoutine: Bool, wantsSurvey: Bool) {
    self.interface = interface
    self.hosts = hosts
    self.isRoutine = isRoutine
    self.wantsSurvey = wantsSurvey
  }
}

/// The hosts that the kernel knows on a link, in the families of the link's VIPs. No VIP is among them.
package struct LinkSurvey: Hashable, Codable, Sendable {
  /// This host's own addresses, at most one of each family.
  package var own: [IPAddress] = []
  /// The peers' node addresses that are on the link, and then the routers.
  package var peersAndRouters: [IPAddress] = []
  /// Up to `mostNeighbours` other hosts, the most recently confirmed first.
  package var neighbours: [IPAddress] = []

  package static let mostNeighbours: Int = 4

  package init() {}
}

/// Everything that has arrived on an interface since its previous round.
package struct LinkAnswer: Hashable, Codable, Sendable {
  package let interface: String
  /// The hosts that have sent this host an ARP reply or a solicited neighbour advertisement.
  package var answered: [IPAddress] = []
  /// The hosts that have tried to resolve a VIP.
  package var seekers: [IPAddress] = []
  package var survey: LinkSurvey?
  /// The interface's counter of received frames. Nil in a routine round.
  package var frames: UInt64?

  package init(interface: String) { self.interface = interface }
}

/// A checked link, for the status.
package struct LinkStatus: Hashable, Sendable {
  package enum State: String, Hashable, Sendable {
    case alive
    /// Nobody answers this node, nor any peer. The network may be empty, so the rank stays.
    case unanswered
    /// Only a peer gets answers, but so many frames arrive that the link may just be full. This lasts 30 s at most.
    case busy
    case silent
  }

  package let interface: String
  package let state: State
  /// The live peers whose link to the same network is silent.
  package let silentPeers: [String]
}
