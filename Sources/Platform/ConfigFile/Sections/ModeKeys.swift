// The keys of a group that say who serves it and how clients get there: `mode`, `bgp` and `handover-only`.

import BGP
import Base
import Settings

struct ModeKeys {
  private enum Mode: String, CaseIterable { case failover, anycast }

  /// Where `anycast` stands; nil in a group with one master.
  let anycast: SourcePosition?
  let bgp: Located<GroupAnnouncement>?
  let handoverOnly: [Located<String>]

  var isAnycast: Bool { anycast != nil }
  var isRouted: Bool { isAnycast || bgp != nil }
  /// What makes the group a routed one, for messages.
  var cause: String { isAnycast ? "`mode: anycast`" : "`bgp`" }

  init(_ map: MappingReader) {
    anycast = map.located(GroupKey.mode, Reader<Mode>.word).flatMap { $0.value == .anycast ? $0.position : nil }
    bgp = map.located(GroupKey.bgp, Reader<GroupAnnouncement?>.announcement).flatMap { written in
      written.value.map { Located(value: $0, position: written.position) }
    }
    let name: Reader<Located<String>> = Reader<String>.name(of: "node").located
    handoverOnly =
      map.optional(GroupKey.handoverOnly, .oneOrMore(of: name, "node", plural: "nodes", count: 1...16)) ?? []
  }
}

extension Reader where Value == GroupAnnouncement? {
  /// `true`, `false`, or `{ communities: ["65000:1"] }`.
  fileprivate static var announcement: Reader {
    let example: String = "{ communities: [\"65000:1\"] }"
    let mapping: Reader<GroupAnnouncement> = .section("`true`, `false` or a mapping", example: example) { map in
      let community: Reader<BGPCommunity> = .scalar("a community", example: "65000:1") {
        (text) throws(UnreadableText) in try BGPCommunity(text)
      }
      let communities: [BGPCommunity]? = map.optional(
        "communities",
        .oneOrMore(of: community, "community", plural: "communities", count: 1...BGPCommunity.mostPerRoute)
      )
      return GroupAnnouncement(communities: communities ?? [])
    }
    return Reader { node, subject in
      guard case .scalar = node.content else { return .some(mapping.read(node, subject)) }
      return .some(Reader<Bool>.bool.read(node, subject) == true ? GroupAnnouncement() : nil)
    }
  }
}

extension Draft {
  /// An anycast group that names no nodes is served by all but the witnesses.
  mutating func enlistAnycastNodes() {
    let servers: [DraftNode] = nodes.filter { $0.role == nil }
    for (index, group) in groups.enumerated() where group.priorities == nil {
      guard let position: SourcePosition = group.mode.anycast else { continue }
      groups[index].priorities = servers.map {
        DraftPriority(node: Located(value: $0.name.value, position: position), value: 100)
      }
    }
  }
}

extension DraftGroup {
  /// Whether a node may have its addresses.
  func isServed(by node: String) -> Bool { priorities?.contains { $0.node.value == node } ?? false }
}
