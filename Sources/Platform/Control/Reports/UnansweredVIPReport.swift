// A standby's finding about a VIP that the master holds.

import Base

package struct UnansweredVIPReport: Codable, Hashable, Sendable {
  package var address: String
  /// The master's name, or the address of a VRRP router outside the cluster.
  package var master: String
  /// The node that has asked.
  package var askedBy: String
  /// Whether the VIP answers ARP or neighbour discovery, and only a ping was unanswered.
  package var pingOnly: Bool

  package init(address: String, master: String, askedBy: String, pingOnly: Bool = false) {
    (self.address, self.master, self.askedBy, self.pingOnly) = (address, master, askedBy, pingOnly)
  }

  /// The observation alone, short enough for the cause of an uncertain period.
  package var summary: String {
    let question: String = pingOnly ? "ping" : IPAddress(address)?.family == .v6 ? "ND" : "ARP"
    return "\(askedBy) gets no \(question) reply for \(address) from master \(master)"
  }

  /// The observation, and its likely causes.
  package var text: String {
    guard !pingOnly else {
      return "\(summary); that is harmless if a firewall drops only pings, but a filter may drop clients' packets too"
    }
    return "\(summary), although that host's own address answers; likely causes are an anti-spoofing filter on its "
      + "port, such as port security without an allowed address pair, a filter for MAC addresses, or its firewall"
  }
}
