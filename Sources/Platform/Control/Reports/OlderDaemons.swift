// Derives what an older daemon leaves out of its status, so that readers need not know its release.

import Base

extension StatusReport {
  /// An older daemon's report, with ranks in the groups where the election decides by the nodes' first addresses.
  var withTiesBroken: StatusReport {
    var addresses: [String: IPAddress] = [:]
    for peer in nodes {
      guard let path = peer.paths.first else { continue }
      addresses[peer.name] = IPAddress(path.remote)
      addresses[node] = IPAddress(path.local)
    }
    var report = self
    for index in groups.indices { report.groups[index].breakTies(by: addresses) }
    return report
  }
}

extension GroupReport {
  fileprivate mutating func breakTies(by addresses: [String: IPAddress]) {
    guard nodes.allSatisfy({ $0.rank == nil }),
      zip(backups, backups.dropFirst()).contains(where: { $0.order == $1.order })
    else { return }
    var candidates: [(index: Int, order: (Int, Int, Int, IPAddress))] = []
    for (index, member) in nodes.enumerated() where member.eligible == true || member.awaitsHandover == true {
      guard let address = addresses[member.node] else { return }
      let tier: Int = member.eligible == true ? 1 : 0
      candidates.append((index, (tier, -member.unreachable, member.effectivePriority ?? 0, address)))
    }
    candidates.sort { $0.order > $1.order }
    for (place, candidate) in candidates.enumerated() { nodes[candidate.index].rank = place + 1 }
  }
}

extension GroupNodeReport {
  /// Daemons before 0.3.0 publish no rank; the other two terms approximate it.
  var order: (Int, Int, Int) { (rank ?? .max, unreachable, -(effectivePriority ?? 0)) }
}
