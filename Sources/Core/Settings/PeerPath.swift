// The key of state that is kept for each heartbeat path.

/// One heartbeat path to one peer, as indexes into the configuration.
package struct PeerPath: Hashable, Sendable {
  package let peer: Int
  package let path: Int

  package init(peer: Int, path: Int) {
    self.peer = peer
    self.path = path
  }
}
