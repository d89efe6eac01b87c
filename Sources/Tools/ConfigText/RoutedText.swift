// What `baton check` says of BGP: whom this node connects to, and how soon routers follow a failure.

import ConfigFile
import BGP
import Base
import Settings

/// The lines of the report about sessions and routed groups.
struct RoutedText {
  let configuration: NodeConfiguration

  private static let indentation = "            "

  var speakerLines: [String] {
    guard let speaker: BGPSettings = configuration.settings.bgp else { return [] }
    let id: String = speaker.routerID.map { ", router ID \($0)" } ?? ""
    let own = "BGP         AS \(speaker.autonomousSystem)\(id); this node announces VIPs and learns no routes"
    return [own] + speaker.peers.map { Self.indentation + describe($0, from: speaker.autonomousSystem) }
  }

  func lines(of group: GroupSettings) -> [String] {
    guard group.delivery.isRouted else { return [] }
    let texts: [String] = group.delivery.isAnycast ? anycastTexts(group) : masterTexts(group)
    return texts.enumerated().map { ($0.offset == 0 ? "  routes    " : Self.indentation) + $0.element }
  }

  private func describe(_ peer: BGPPeer, from ownAS: UInt32) -> String {
    let kind: String = peer.autonomousSystem == ownAS ? "iBGP" : peer.isMultihop ? "eBGP, multihop" : "eBGP"
    let parts: [String?] = [
      "peer \(peer.id), AS \(peer.autonomousSystem) (\(kind))", "hold time \(peer.holdTime.readable)",
      peer.source.map { "from \($0)" },
      peer.nextHops.isEmpty ? nil : "next hop " + peer.nextHops.map { "\($0)" }.joined(separator: " and "),
      peer.passwordFile.map { _ in "TCP MD5" },
    ]
    return parts.compactMap(\.self).joined(separator: ", ")
  }

  private func masterTexts(_ group: GroupSettings) -> [String] {
    let speakers: [BGPSettings] = speakers(of: group)
    let first = "the master announces by BGP\(communities(group)); each move takes the routers' delay longer"
    let rest = "a crashed master's route stays for up to \(holdTime(speakers))"
    if let delay: Duration = speakers.first?.prependDelay {
      return [
        first,
        "after \(delay.readable) a master prepends its AS \(BGPRoute.prepends) times, so the next one's route wins at once",
        "until then, \(rest)",
      ]
    }
    // Neither MED nor LOCAL_PREF leaves the routers' AS, and MEDs from different ASes are not compared.
    let obstacle: String? =
      if Set(speakers.map(\.autonomousSystem)).count > 1 {
        "the nodes are in different ASes"
      } else if Set(speakers.map { Set($0.peers.map(\.autonomousSystem)) }).count > 1 {
        "the nodes' routers are in different ASes"
      } else {
        nil
      }
    guard let obstacle else { return [first, "a new master's route beats the old one at once in the routers' AS"] }
    let hasIBGP: Bool = configuration.speakers.contains { $0?.internalPeer != nil }
    let advice: String =
      "to avoid that, \(hasIBGP ? "use eBGP on all sessions and " : "")add `outbid: as-path` to `bgp` at the top"
    return [first, "\(obstacle), so \(rest)", advice]
  }

  private func anycastTexts(_ group: GroupSettings) -> [String] {
    let first: [String] =
      group.delivery.bgp == nil
      ? ["Baton announces nothing: a routing daemon on each node must export the VIPs"]
      : [
        "each healthy node announces by BGP\(communities(group)), and the routers spread clients by ECMP",
        "a node that loses power keeps its share of clients for up to \(holdTime(speakers(of: group)))",
      ]
    guard !group.services.isEmpty else { return first + ["open connections may break when a node joins or leaves"] }
    return first + ["connections survive a change of nodes with mh, dr or tunnel, and net.ipv4.vs.sloppy_tcp=1"]
  }

  private func speakers(of group: GroupSettings) -> [BGPSettings] {
    zip(group.priorities, configuration.speakers).compactMap { $0 == nil ? nil : $1 }
  }

  private func holdTime(_ speakers: [BGPSettings]) -> String {
    "\((speakers.flatMap(\.peers).map(\.holdTime).max() ?? BGPPeer.defaultHoldTime).readable) (hold time)"
  }

  private func communities(_ group: GroupSettings) -> String {
    guard let communities: [BGPCommunity] = group.delivery.bgp?.communities, !communities.isEmpty else { return "" }
    return " with " + communities.map(\.description).joined(separator: " ")
  }
}
