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

  package let subject: Subject
  package let state: State
  /// The host that has just answered, or else the hosts that the receiver should ask.
  package let hosts: [IPAddress]

  package static let mostHosts: Int = 8

  package init(_ subject: Subject, _ state: State, hosts: [IPAddress]) {
    self.subject = subject
    self.state = state
    self.hosts = Array(hosts.prefix(Self.mostHosts))
  }

  /// The bytes that the note takes in a heartbeat.
  package var encodedSize: Int { ([subject.vip] + hosts).reduce(9) { $0 + 1 + $1.width / 8 } }
}
