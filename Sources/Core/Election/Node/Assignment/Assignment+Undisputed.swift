// A reload of thousands of groups changes a few. To follow each address of the others through all configurations would
// take longer than a lease lasts, and leave it where it is.

import Base
import Settings

extension Assignment {
  /// The assignment of all addresses, as `result()` has it. Only that of the groups which differ somewhere is worked
  /// out.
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

    // All in the order of the file, and then those that it has no more.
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

  /// The addresses of the groups that have had just these until now.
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
      // So many may take in those of other groups.
      if spans.spans.count < AddressSpans.most { unchanged[ids[index]] = spans }
    }
    return unchanged
  }
}

extension PeerAssignment {
  /// Takes out the groups that this node has with other addresses, or of which it has an address in another group.
  fileprivate func dispute(_ groups: inout [WireID: AddressSpans]) {
    let different = entries.filter { !$1.leaving.isEmpty || groups[$0] != $1.addresses }
    guard !different.isEmpty else { return }
    let index = AddressIndex(different)
    let disputed = groups.filter { different[$0] != nil || $1.spans.contains { index.group(ofAny: $0) != nil } }
    for id in disputed.keys { groups[id] = nil }
  }
}
