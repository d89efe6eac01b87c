// How directors tell each other of the connections that they pass on, so that these outlive a takeover.

/// The exchange of connections by the kernel's sync daemon: where, and which of several.
package struct ServiceSync: Hashable, Codable, Sendable {
  /// Where the other directors hear it. It goes by multicast, and no further than the link.
  package let interface: String
  /// The sync id shared by a cluster's directors, 1 to 255. The kernel takes 0 for any.
  package let id: UInt8
  /// The family of the multicast group. The interface has an address of it.
  package let family: IPAddress.Family

  package init(on interface: String, id: UInt8, family: IPAddress.Family = .v4) {
    (self.interface, self.id, self.family) = (interface, id, family)
  }
}

extension ServiceSync: LosslessStringConvertible {
  /// `7 on eth0 ipv4`
  package var description: String { "\(id) on \(interface) \(family.label)" }

  package init?(_ description: String) {
    let words = description.split(separator: " ").map(String.init)
    guard words.count == 4, let id = UInt8(words[0]), id > 0, words[1] == "on",
      let family = IPAddress.Family(label: words[3])
    else { return nil }
    self.init(on: words[2], id: id, family: family)
  }
}
