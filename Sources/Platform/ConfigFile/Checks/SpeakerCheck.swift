// Which nodes connect to routers, and whether the top of the file and the node together say enough for that.

import BGP
import Base

/// Compares the `bgp` sections with each other, with the nodes and with the groups.
struct SpeakerCheck {
  private let draft: Draft
  private let diagnostics: DiagnosticCollector
  /// The groups with `bgp`.
  private let announced: [DraftGroup]

  /// How long the withdrawal of a dead master's route may take to reach all routers.
  private static let propagationTime: Duration = .seconds(1)

  init(draft: Draft, diagnostics: DiagnosticCollector) {
    (self.draft, self.diagnostics) = (draft, diagnostics)
    announced = draft.groups.filter { $0.mode.bgp != nil }
  }

  func check() {
    let sections: [DraftBGP] = ([draft.bgp] + draft.nodes.map(\.bgp)).compactMap(\.self)
    guard let first: DraftBGP = sections.first else { return reportMissingSection() }
    let virtual = Set<IPAddress>(draft.groups.flatMap(\.virtualAddresses).map(\.value.address))
    for section in sections { checkPeers(section.peers ?? [], besides: virtual) }
    draft.nodes.forEach(checkNode)
    checkRouterIDs()
    guard !diagnostics.hasErrors else { return }
    checkOutbid()
    if announced.isEmpty {
      diagnostics.warning(
        at: first.position,
        "no group has `bgp`, so the routers are told of no VIP",
        "write `bgp: true` in a group, or remove this section"
      )
    }
    if let shared: DraftPeer = draft.bgp?.peers?.first,
      draft.nodes.filter(connects).allSatisfy({ $0.bgp?.peers != nil })
    {
      diagnostics.warning(
        at: shared.position,
        "no node uses these peers: a node's own `peers` replace them",
        "add them to those of each node, or remove them"
      )
    }
  }

  /// A node's speaker; nil where it connects to no router.
  func speaker(of node: DraftNode) -> BGPSettings? {
    var settings: BGPSettings? = sessions(of: node)
    guard draft.bgp?.outbid?.value == .asPath else { return settings }
    // The dead master's sessions count, not this node's. No router can negotiate more than the configured hold time.
    let longest: Duration? = draft.nodes.compactMap(sessions).flatMap(\.peers).map(\.holdTime).max()
    settings?.prependDelay = longest.map { $0 + Self.propagationTime }
    return settings
  }

  private func sessions(of node: DraftNode) -> BGPSettings? {
    guard connects(node), let number: UInt32 = node.bgp?.autonomousSystem ?? draft.bgp?.autonomousSystem,
      let drafts: [DraftPeer] = node.bgp?.peers ?? draft.bgp?.peers
    else { return nil }
    let peers: [BGPPeer] = drafts.map { written in
      var peer: BGPPeer = written.peer
      peer.holdTime = written.holdTime ?? node.bgp?.holdTime ?? draft.bgp?.holdTime ?? peer.holdTime
      let file: String? = peer.passwordFile ?? node.bgp?.passwordFile ?? draft.bgp?.passwordFile
      peer.passwordFile = file.map { ConfigurationText.resolve($0, besides: diagnostics.file) }
      peer.interface = peer.interface.map { name in node.interfaces.first { $0.name.value == name }?.own ?? name }
      return peer
    }
    return BGPSettings(autonomousSystem: number, routerID: node.bgp?.routerID?.value, peers: peers)
  }

  /// Before any group has `bgp`, all that serve connect, so that the sessions can be tried first.
  private func connects(_ node: DraftNode) -> Bool {
    let groups: [DraftGroup] = node.bgp != nil || announced.isEmpty ? draft.groups : announced
    return groups.contains { $0.isServed(by: node.name.value) }
  }

  private func reportMissingSection() {
    guard let group: DraftGroup = announced.first, let position: SourcePosition = group.mode.bgp?.position else {
      return
    }
    diagnostics.error(
      at: position,
      "group \(quoted(group.name.value)) has `bgp`, but the file names no router",
      "add at the top, for example, `bgp: { as: 65001, peers: [{ address: 192.0.2.1, as: 65000 }] }`"
    )
  }

  private func checkNode(_ node: DraftNode) {
    let name: String = quoted(node.name.value)
    guard connects(node) else {
      // A `priority` that could not be read may have named it.
      if let own: DraftBGP = node.bgp, !diagnostics.hasErrors {
        diagnostics.error(
          at: own.position,
          "node \(name) serves no group, and has nothing to announce",
          "remove its `bgp`"
        )
      }
      return
    }
    let sections: [DraftBGP] = [node.bgp, draft.bgp].compactMap(\.self)
    // Where no node has a section, the mistake is that of the one at the top, and is told once.
    let isShared: Bool = draft.nodes.allSatisfy { $0.bgp == nil }
    let position: SourcePosition = (isShared ? draft.bgp : node.bgp)?.position ?? node.name.position
    let place: String = isShared ? "in `bgp`" : "for node \(name), both in its `bgp` and in that at the top"
    if !sections.contains(where: \.namesAS) {
      diagnostics.error(at: position, "`as` is missing \(place)", "add the AS of the hosts, for example `as: 65001`")
    }
    if sections.allSatisfy({ $0.peers == nil }) {
      diagnostics.error(
        at: position,
        "`peers` is missing \(place)",
        "add, for example, `peers: [{ address: 192.0.2.1, as: 65000 }]`"
      )
    }
  }

  private func checkPeers(_ peers: [DraftPeer], besides virtual: Set<IPAddress>) {
    var known: Set<String> = []
    for written in peers {
      if !known.insert(written.peer.id).inserted {
        diagnostics.error(
          at: written.position,
          "the peer \(quoted(written.peer.id)) is listed twice, and a router takes one session from a host",
          "remove one; a session carries both IPv4 and IPv6 routes"
        )
      }
      let router = Located<IPAddress>(value: written.peer.address, position: written.position)
      for address in [router] + written.ownAddresses where virtual.contains(address.value) {
        diagnostics.error(
          at: address.position,
          "\(quoted("\(address.value)")) is a VIP, and a BGP session needs addresses that do not move",
          "write the \(address.position == router.position ? "router's" : "host's") own address"
        )
      }
    }
  }

  private func checkOutbid() {
    guard let outbid: Located<BGPOutbid> = draft.bgp?.outbid, outbid.value == .asPath else { return }
    for node in draft.nodes {
      guard let peer: BGPPeer = sessions(of: node)?.internalPeer else { continue }
      diagnostics.error(
        at: outbid.position,
        "`outbid: as-path` needs eBGP, but node \(quoted(node.name.value)) has an iBGP session with \(quoted(peer.id)), "
          + "which would reject a path with its own AS",
        "give the nodes an AS that no router has, or remove `outbid`: within one AS, LOCAL_PREF outbids a dead master"
      )
      return
    }
    guard !announced.isEmpty, announced.allSatisfy(\.mode.isAnycast) else { return }
    diagnostics.warning(
      at: outbid.position,
      "`outbid` applies to no group: with `mode: anycast`, all nodes' routes are equal",
      "remove it"
    )
  }

  private func checkRouterIDs() {
    var owners: [IPAddress: String] = [:]
    for node in draft.nodes {
      guard let id: Located<IPAddress> = node.bgp?.routerID,
        let other: String = owners.updateValue(node.name.value, forKey: id.value)
      else { continue }
      diagnostics.error(
        at: id.position,
        "\(quoted("\(id.value)")) is also the `router-id` of node \(quoted(other))",
        "give each node its own, or remove it"
      )
    }
  }
}
