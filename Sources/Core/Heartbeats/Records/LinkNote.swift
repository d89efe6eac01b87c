// Nodes compare their links to a VIP's network over the heartbeat paths. Docs/Design/Detection.md#silent-links

import Base

/// A node's report on one link. It is sent only while some node gets no answers there.
package struct LinkNote: Hashable, Codable, Sendable {
  package enum State: UInt8, Hashable, Codable, Sendable {
    case answered, unanswered, silent
  }

  /// Identifies a link by one of its VIPs, since interface names may differ between hosts.
  package struct Subject: Hashable, Codable, Sendable {
    package let group: WireID
    package let vip: IPAddress

    package init(group: WireID, vip: IPAddress) {
      self.group = group
      self.vip = vip
    }
  }

  /// The part of a note that 0.5.0 neither sends nor reads.
  package struct Details: Hashable, Codable, Sendable {
    /// Whether the sender has long been without answers, and without a verdict.
    package var isUnchecked: Bool = false
    /// The MAC address from which the host has answered.
    package var answerer: HardwareAddress?
    /// The sender's own addresses, if an answer for one of them has proved nothing. The receiver asks a third host.
    package var refused: [IPAddress] = []

    package init() {}
  }

  package let subject: Subject
  package let state: State
  /// The host that has just answered, or else the hosts that the receiver should ask.
  package let hosts: [IPAddress]
  package let details: Details?

  package static let mostHosts: Int = 8

  package init(_ subject: Subject, _ state: State, hosts: [IPAddress], details: Details? = nil) {
    self.subject = subject
    self.state = state
    self.hosts = Array(hosts.prefix(Self.mostHosts))
    var bounded: Details? = details
    bounded?.refused = Array((details?.refused ?? []).prefix(Self.mostHosts))
    self.details = bounded
  }

  /// The bytes that the note takes in a heartbeat.
  package var encodedSize: Int {
    let addresses: [IPAddress] = [subject.vip] + hosts + (details?.refused ?? [])
    let fixed: Int = details == nil ? 9 : 17
    return addresses.reduce(fixed) { $0 + 1 + $1.width / 8 }
  }
}
