// Which key signs. A rotation that has missed a host must not cut that host off: both sides would become master. So a
// node signs with the first key of its file that its peers have. Docs/Design/WireFormat.md has the rules.

import Base
import Heartbeats

/// Chooses the signing key for each peer. Pure.
package struct KeyChoice: Sendable {
  /// What a peer's datagrams have shown, admitted or not. They may be recordings or forgeries, so this never counts for
  /// a live peer.
  private struct Hint: Sendable {
    /// Of the last authentic heartbeat.
    var host: HostRecord?
    /// Whether one was refused for its key since.
    var wasRefused: Bool = false
  }

  package let ring: KeyRing
  private var hints: [WireID: Hint]

  /// One in so many heartbeats tries the keys in turn.
  private static let trialSpacing: UInt64 = 3

  /// - Parameter nodes: Nothing is remembered of other senders.
  package init(_ ring: KeyRing, nodes: [WireID]) {
    self.ring = ring
    hints = Dictionary(nodes.map { ($0, Hint()) }) { first, _ in first }
  }

  /// Whether there is more than one key to choose from.
  package var isOpen: Bool { ring.tags.count > 1 }

  /// Takes an authentic heartbeat.
  ///
  /// - Returns: Whether the choice may be another now.
  package mutating func hear(_ heartbeat: Heartbeat) -> Bool {
    guard isOpen, !heartbeat.flags.contains(.obituary), let former = hints[heartbeat.sender] else { return false }
    hints[heartbeat.sender] = Hint(host: heartbeat.host)
    return former.host?.keys != heartbeat.host?.keys
  }

  /// Takes note of a datagram in a node's name whose key is not on the ring.
  package mutating func noteRefusal(of sender: WireID) { hints[sender]?.wasRefused = true }

  /// The ring that signs for a peer.
  ///
  /// - Parameter sequence: That of the heartbeat, unless it is a death notice: only what is repeated may try a key.
  package func ring(for peer: WireID, among sessions: [PeerSession], sequence: UInt64? = nil) -> KeyRing {
    guard isOpen else { return ring }
    let live: [PeerSession] = sessions.filter(\.isAlive)
    let others: [HostRecord] = live.compactMap { $0.report?.host }
    if let session = live.first(where: { $0.id == peer }) {
      return ring.signing(with: key(for: session.report?.host, besides: others))
    }
    let hint: Hint = hints[peer] ?? Hint()
    let guess: KeyTag = key(for: hint.host, besides: others)
    guard hint.wasRefused || guess != ring.tags[0], let sequence, sequence % Self.trialSpacing == 0 else {
      return ring.signing(with: guess)
    }
    return ring.signing(with: ring.tags[Int(sequence / Self.trialSpacing % UInt64(ring.tags.count))])
  }

  /// The first key that all have, or else the first that the receiver has. A node that lists no keys counts as having
  /// all.
  private func key(for receiver: HostRecord?, besides others: [HostRecord]) -> KeyTag {
    let shared: [KeyTag] = ring.tags.filter { receiver?.mayHave($0) ?? true }
    return shared.first { key in others.allSatisfy { $0.mayHave(key) } } ?? shared.first ?? ring.tags[0]
  }
}
