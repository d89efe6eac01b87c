// Applies the findings of `FileComparison` to the groups.

import Base
import Heartbeats
import Settings

extension Node {
  /// The configuration file, without the VIPs that a newer one has removed.
  var servedFile: ClusterSettings { files.history.outdated?.restricting(reconciliation.file) ?? reconciliation.file }

  /// The indices of the outdated nodes, which may include this one.
  var outdatedNodes: [Int] {
    var nodes: [Int] = files.history.outdated == nil ? [] : [settings.here]
    for index in sessions.indices where files.isOutdated(sessions[index].id) { nodes.append(sessions[index].node) }
    return nodes
  }

  /// For the index of each outdated node, the name of a node that is known to have replaced its file.
  var replacedFiles: [Int: String] {
    var names: [Int: String] = [:]
    names[settings.here] = files.history.outdated?.replacedOn
    for session in sessions where files.hasReplacedFile(of: session.id) { names[session.node] = settings.node.name }
    return names
  }

  mutating func compareFiles(_ heartbeat: Heartbeat, from node: Int, _ turn: inout Turn) {
    let former: FileHistory = files.history
    let wasOutdated: Bool = files.isOutdated(heartbeat.sender)
    let names: [String] = settingsIndex.members.names
    let isMaster: Bool = counters.contains(.needsLease)
    files.hear(heartbeat, from: names[node], isMaster: isMaster) { [sessions] name in
      sessions.contains { $0.isAlive && names[$0.node] == name }
    }
    if files.history != former { turn.outbox.effects.append(.keepFiles(files.history)) }
    if files.history.outdated != former.outdated {
      reviewAssignment(&turn)
      updateAll(&turn) { $1.tellPeers() }
    } else if files.isOutdated(heartbeat.sender) != wasOutdated {
      updateAll(&turn)
    }
  }

  /// The notice for the peer of a session. Only a master sends one, so that a mistake in a standby's file takes no VIP down.
  mutating func replacementNotice(to index: Int) -> ReplacementNotice? {
    guard files.hasReplacedFile(of: sessions[index].id), sessions[index].isAlive, !schedule.isMute,
      counters.contains(.needsLease)
    else { return nil }
    return files.notice(of: reconciliation.file)
  }
}

extension ClusterSettings {
  var peerIDs: [WireID] { nodes.indices.filter { $0 != here }.map { WireID(name: nodes[$0].name) } }
}
