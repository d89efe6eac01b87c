// The death notices that the guardian sends if this agent dies: for each path, the next heartbeat, encoded in advance.
// The guardian gets all of them with every beat, so that it never has a stale one.

import Base
import Guardian
import Heartbeats
import Settings

/// The newest death notice for each path to each peer. Used on the heartbeat loop only.
struct Obituaries {
  private var newest: [PeerPath: Obituary] = [:]

  /// Stores a death notice, replacing the previous one for the same peer and path.
  mutating func keep(_ datagram: [UInt8], for heartbeat: Heartbeat, to peer: Int, _ settings: ClusterSettings) {
    let path = Int(heartbeat.path)
    let sources = settings.node.boundAddresses
    guard sources.indices.contains(path), settings.nodes[peer].addresses.indices.contains(path) else { return }
    newest[PeerPath(peer: peer, path: path)] = Obituary(
      source: sources[path],
      destination: Endpoint(address: settings.nodes[peer].addresses[path], port: settings.port),
      datagram: datagram
    )
  }

  /// All current death notices, which go to the guardian with each beat.
  var all: [Obituary] { Array(newest.values) }

  /// Discards all death notices, for a reload that may change peers and paths.
  mutating func removeAll() { newest.removeAll() }
}
