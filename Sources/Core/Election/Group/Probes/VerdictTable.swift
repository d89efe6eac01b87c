// Heartbeats carry their sender's verdicts, so each node can compare them without asking.

import Base
import Health
import Heartbeats
import Settings

/// The present verdicts of a group's members on their own services.
struct VerdictTable {
  /// Four bits for each probe, from this node and from each peer with two-way contact.
  private var words: [WireID: UInt64]
  /// The peers that have no evidence that their failure follows the VIP. Release 0.5.0 never reports that.
  private(set) var lackingEvidence: Set<WireID> = []

  init(_ health: GroupHealth, _ settings: GroupSettings, _ peers: PeerTable, _ context: Context) {
    words = [context.ids[context.here]: health.packedVerdicts]
    for node in peers.members(of: settings, context) where context.peers[node].isTwoWay {
      // If the peer has a different list of probes, its verdicts cannot be matched to this node's probes.
      let isReadable: Bool = peers[node].record?.probeList.map { $0 == settings.probeList } ?? true
      words[context.ids[node]] = isReadable ? peers[node].record?.verdicts ?? 0 : 0
      if peers[node].record?.lacksEvidence == true { lackingEvidence.insert(context.ids[node]) }
    }
  }

  var nodes: some Collection<WireID> { words.keys }

  /// The verdict of the probe at `index`; unknown for a node that is not heard.
  func verdict(of index: Int, on node: WireID) -> ProbeVerdict {
    GroupHealth.unpackVerdicts(words[node] ?? 0, count: index + 1).last ?? .unknown
  }

  func state(of index: Int, on node: WireID) -> RiseFall.State {
    switch verdict(of: index, on: node) {
    case .passed: .passing
    case .unknown: .unknown
    default: .failing
    }
  }
}
