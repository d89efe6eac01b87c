// Findings about links that have a carrier, but on which nobody answers.

extension LinkReport {
  /// Says that a node's link to this network is silent, and what to do.
  package func silence(on node: String) -> String {
    "link \(interface) of \(node) is silent: it has a carrier, but only other nodes get ARP or ND replies there; "
      + "check its switch port and VLAN"
  }

  /// - Parameters:
  ///   - node: The reporting node.
  ///   - servers: The nodes that hold the VIPs.
  func findings(on node: String, servers: [String]) -> [Finding] {
    var list: [Finding] = []
    for name in (state == .silent ? [node] : []) + silentPeers {
      list.add(servers.contains(name) ? .bad : .warning, silence(on: name), labels: [name: "\(interface) is silent"])
    }
    if state == .busy {
      let text: String =
        "link \(interface) of \(node) gets no ARP or ND replies, but may only be overloaded; "
        + "it counts as silent after 30 s at the latest"
      list.add(.warning, text)
    }
    let unchecked: [String] = (state == .unanswered ? [node] : []) + (uncheckedPeers ?? [])
    for name in unchecked {
      let text: String =
        "link \(interface) of \(name) is unchecked: it gets no ARP or ND replies to compare with another node's, "
        + "so a dead switch port would go unnoticed"
      list.add(.notice, text)
    }
    return list
  }
}

extension GroupReport {
  /// The number of VIPs on a peer's silent links.
  func silencedAddresses(of peer: String) -> Int {
    let silent: [String] = links.filter { $0.silentPeers.contains(peer) }.map(\.interface)
    return virtualAddresses.count { silent.contains($0.interface) }
  }
}
