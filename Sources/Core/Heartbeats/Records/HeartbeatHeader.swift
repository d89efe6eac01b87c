// The header of a datagram before its MAC has been verified. Anybody may have written it, so it can justify dropping
// the datagram but never accepting it. A few comparisons thus reject most junk without the cost of computing a MAC.

import Base

package struct HeartbeatHeader: Hashable, Sendable {
  package let cluster: UInt64
  package let sender: WireID
  package let receiver: WireID
  package let path: UInt8
  package let bootID: UInt64
  package let sequence: UInt64
  /// Whether the datagram is a death notice or answers a challenge, and so must be verified even if it looks stale.
  package let isSpecial: Bool

  package init(
    cluster: UInt64,
    sender: WireID,
    receiver: WireID,
    path: UInt8,
    bootID: UInt64,
    sequence: UInt64,
    flags: Heartbeat.Flags,
    response: UInt64
  ) {
    self.cluster = cluster
    self.sender = sender
    self.receiver = receiver
    self.path = path
    self.bootID = bootID
    self.sequence = sequence
    isSpecial = flags.contains(.obituary) || response != 0
  }
}

extension Heartbeat {
  /// The header fields of this already parsed heartbeat.
  package var header: HeartbeatHeader {
    HeartbeatHeader(
      cluster: cluster,
      sender: sender,
      receiver: receiver,
      path: path,
      bootID: bootID,
      sequence: sequence,
      flags: flags,
      response: response
    )
  }
}
