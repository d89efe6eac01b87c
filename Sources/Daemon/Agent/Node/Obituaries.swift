// What the guardian is to send should this agent die: for each path the heartbeat that would come next, written
// with the last one. The guardian gets all of them with every beat, so that it never has an old one.

import Base
import Guardian
import Heartbeats
import Settings

/// The newest obituary for each path to each peer. Used on the heartbeat loop only.
struct Obituaries {
  private var newest: [PeerPath: Obituary] = [:]

  private struct PeerPath: Hashable {
    let peer: Int
    let path: UInt8
  }

  /// Keeps an obituary in place of an earlier one.
  mutating func keep(_ datagram: [UInt8], for heartbeat: Heartbeat, to peer: Int, _ settings: ClusterSettings) {
    let path = Int(heartbeat.path)
    let sources = settings.node.boundAddresses
    guard sources.indices.contains(path), settings.nodes[peer].addresses.indices.contains(path) else { return }
    newest[PeerPath(peer: peer, path: heartbeat.path)] = Obituary(
      source: sources[path],
      destination: Endpoint(address: settings.nodes[peer].addresses[path], port: settings.port),
      datagram: datagram
    )
  }

  /// All of them, for a beat.
  var all: [Obituary] { Array(newest.values) }

  /// Forgets all: peers and paths may have changed.
  mutating func removeAll() { newest.removeAll() }
}
