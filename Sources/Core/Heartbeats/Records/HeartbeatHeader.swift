// What the header of a datagram says before its MAC has been verified. Anybody may have written that, so it can speak
// against the datagram and never for it: most of what is worthless is refused by a few comparisons, and costs no MAC.

import Base

package struct HeartbeatHeader: Hashable, Sendable {
  package let cluster: UInt64
  package let sender: WireID
  package let receiver: WireID
  package let path: UInt8
  package let bootID: UInt64
  package let sequence: UInt64
  /// Whether it may count although the rest speaks against it: a last report, or an answer to a challenge.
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
  /// The same of a heartbeat that has been read.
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
