// A reload usually changes only a few of thousands of groups. Looking up every address of the unchanged groups in all
// nodes' configurations would take longer than a lease lasts and change nothing, so those groups are skipped.

import Base
import Settings

extension Assignment {
  /// Returns the same assignment as `result()`, but computes it only for groups that a reload changed or that differ on
  /// a peer.
  ///
  /// The parameters are those of `init`.
  static func result(
    _ file: ClusterSettings,
    former: ClusterSettings,
    isHeld: (Int) -> Bool,
    peers: [(node: Int, PeerAssignment)]
  ) -> Result {
    let (ids, formerIDs) = (file.groups.map { WireID(name: $0.name) }, former.groups.map { WireID(name: $0.name) })
    var undisputed = unchanged(file.groups, ids, since: former.groups, formerIDs)
    for (_, peer) in peers { peer.dispute(&undisputed) }

    let positions = formerIDs.indices.filter { undisputed[formerIDs[$0]] == nil }
    var (part, formerPart) = (file, former)
    part.groups = ids.indices.filter { undisputed[ids[$0]] == nil }.map { file.groups[$0] }
    formerPart.groups = positions.map { former.groups[$0] }
    let others = peers.map { ($0.node, $0.1.only { undisputed[$0] == nil }) }
    var result = Assignment(part, former: formerPart, isHeld: { isHeld(positions[$0]) }, peers: others).result()

    // The result lists the groups in the order of the configuration file, followed by groups that the file has dropped.
    var rest = Array(zip(result.groups, result.leaving))[...]
    let isAsInFile = result.groups == part.groups
    (result.groups, result.leaving) = (isAsInFile ? file.groups : [], [])
    for index in ids.indices {
      if undisputed[ids[index]] != nil {
        if !isAsInFile { result.groups.append(file.groups[index]) }
        result.leaving.append(AddressSpans())
      } else if rest.first?.0.name == file.groups[index].name, let (group, leaving) = rest.popFirst() {
        if !isAsInFile { result.groups.append(group) }
        result.leaving.append(leaving)
      }
    }
    for (group, leaving) in rest {
      result.groups.append(group)
      result.leaving.append(leaving)
    }
    return result
  }

  /// Returns the addresses of each group whose addresses are the same as in the `former` settings.
  private static func unchanged(
    _ groups: [GroupSettings],
    _ ids: [WireID],
    since former: [GroupSettings],
    _ formerIDs: [WireID]
  ) -> [WireID: AddressSpans] {
    let positions = Dictionary(zip(formerIDs, 0...), uniquingKeysWith: min)
    var unchanged = [WireID: AddressSpans](minimumCapacity: ids.count)
    for index in ids.indices {
      guard let position = positions[ids[index]], former[position].hasSameAddresses(as: groups[index]) else { continue }
      let spans = AddressSpans(identifying: groups[index])
      // At the maximum number of ranges, the ranges may have been widened to cover addresses of other groups.
      if spans.spans.count < AddressSpans.most { unchanged[ids[index]] = spans }
    }
    return unchanged
  }
}

extension PeerAssignment {
  /// Removes from `groups` each group for which this peer reports other addresses, or one of whose addresses the peer
  /// has in another group.
  fileprivate func dispute(_ groups: inout [WireID: AddressSpans]) {
    let different = entries.filter { !$1.leaving.isEmpty || groups[$0] != $1.addresses }
    guard !different.isEmpty else { return }
    let index = AddressIndex(different)
    let disputed = groups.filter { different[$0] != nil || $1.spans.contains { index.group(ofAny: $0) != nil } }
    for id in disputed.keys { groups[id] = nil }
  }
}
