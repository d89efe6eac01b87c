// The questions with which a node checks a link that its heartbeats can bypass, and their results.
// Docs/Design/Detection.md#silent-links

import Base

/// One round of ARP requests or neighbour solicitations on an interface.
package struct LinkQuestion: Hashable, Codable, Sendable {
  /// A sender other than the host's own address.
  package enum Sender: Hashable, Codable, Sendable {
    case vip(IPAddress, virtualMAC: HardwareAddress?)
    /// 0.0.0.0
    case unspecified
  }

  package let interface: String
  /// The hosts to ask; may be empty.
  package let hosts: [IPAddress]
  /// By host. A host without an entry is asked from this host's own address.
  package let senders: [IPAddress: Sender]
  /// Whether the host has answered the last round, so that it can be asked by unicast.
  package let isRoutine: Bool
  package let wantsSurvey: Bool
}

/// The hosts that the kernel knows on a link, in the families of the link's VIPs. No VIP is among them.
package struct LinkSurvey: Hashable, Codable, Sendable {
  /// This host's own addresses, at most one of each family.
  package var own: [IPAddress] = []
  /// The MAC addresses from which this link answers: the interface's, and the virtual ones.
  package var hardwareAddresses: [HardwareAddress] = []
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
  /// The MAC addresses from which they have answered.
  package var hardwareAddresses: [IPAddress: HardwareAddress] = [:]
  /// The VIPs and own addresses that another host has asked for.
  package var questioned: Set<IPAddress> = []
  /// The hosts of this round that were not asked, since the ARP budget was spent or the sender's VIP was leaving.
  package var withheld: [IPAddress] = []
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
    /// Nobody answers this node, and no peer has answers to compare with. The link is unchecked, so the rank stays.
    case unanswered
    /// Only a peer gets answers, but so many frames arrive that the link may just be full. This lasts 30 s at most.
    case busy
    case silent
  }

  package let interface: String
  package let state: State
  /// The live peers whose link to the same network is silent.
  package let silentPeers: [String]
  /// The live peers whose link is `unanswered`.
  package let uncheckedPeers: [String]
}
