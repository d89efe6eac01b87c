// Whom a node asks: the service on its own host, with `peers` that of the other nodes over the network, and each server
// to which the group's virtual services may send clients.

import Balancing
import Base
import Health

/// One probe that a node runs.
package struct ProbeQuestion: Hashable, Sendable {
  /// The group's name.
  package let group: String
  /// The name of the other node whose service is asked; nil for the one of this node.
  package var node: String?
  /// The server that is asked, of the virtual service with the probe's name; nil for a probe of the group.
  package var server: Endpoint?
  /// The question, with the address to ask.
  package let specification: ProbeSpecification
}

extension ClusterSettings {
  /// Everything that this node asks.
  package var questions: [ProbeQuestion] {
    ownGroups.flatMap { group in
      group.probes.flatMap { probe in
        [ProbeQuestion(group: group.name, specification: probe)]
          + peers.filter { group.priorities[$0] != nil }.compactMap { question(probe, of: nodes[$0], in: group) }
      } + group.services.flatMap { questions(about: $0, in: group) }
    }
  }

  /// The probes that this node runs: one of each set of identical questions.
  package var distinctProbes: [ProbeSpecification] {
    var seen: Set<ProbeIdentity> = []
    return questions.compactMap { (question: ProbeQuestion) -> ProbeSpecification? in
      let identity = ProbeIdentity(question.specification, isLocal: question.node == nil && question.server == nil)
      return seen.insert(identity).inserted ? question.specification : nil
    }
  }

  private func questions(about service: ServiceSpecification, in group: GroupSettings) -> [ProbeQuestion] {
    service.servers.compactMap { server in
      server.probe.map { ProbeQuestion(group: group.name, server: server.server.endpoint, specification: $0) }
    }
  }

  /// The names of the other nodes that take part in a group; none where this node does not.
  package func peers(in group: GroupSettings) -> [String] {
    guard group.priorities[here] != nil else { return [] }
    return peers.filter { group.priorities[$0] != nil }.map { nodes[$0].name }
  }

  /// The same probe at a node's first address of the family that it is configured with; nil when only the node itself
  /// asks.
  private func question(_ probe: ProbeSpecification, of node: NodeSettings, in group: GroupSettings) -> ProbeQuestion? {
    guard probe.peers != nil, let address = probe.kind.endpoint.flatMap({ node.address(of: $0.address.family) }) else {
      return nil
    }
    var moved = probe
    moved.kind = probe.kind.moved(to: address)
    return ProbeQuestion(group: group.name, node: node.name, specification: moved)
  }
}
