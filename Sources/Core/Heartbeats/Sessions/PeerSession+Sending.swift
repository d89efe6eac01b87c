// Fills in the session's fields of an outgoing heartbeat: the receiver, the sequence number and the echo.

import Base

extension PeerSession {
  /// Fills in a heartbeat's receiver, sequence number and timestamp, and the echo of the last heartbeat heard on the
  /// path.
  package mutating func stamp(_ heartbeat: inout Heartbeat, path: Int, at now: Instant) {
    address(&heartbeat, path: path)
    heartbeat.sequence = paths[path].nextSequence()
    heartbeat.sentAt = now.nanoseconds
    heartbeat.loss = UInt8(paths[path].lossInward * 255)
    if isAlive { heartbeat.flags.insert(.hearsReceiver) }
    if linkLoss != nil { heartbeat.flags.insert(.wasOffline) }
    if let heard = paths[path].lastHeard, paths[path].lastSentAt != 0 {
      heartbeat.echo = paths[path].lastSentAt
      heartbeat.echoAge = UInt32(clamping: (now - heard).nanoseconds / 1000)
    }
  }

  /// Fills in a death notice as if it were the next heartbeat on the path. The sequence number is not consumed, so a
  /// live agent still uses it.
  package func stampObituary(_ heartbeat: inout Heartbeat, path: Int, at now: Instant) {
    address(&heartbeat, path: path)
    heartbeat.sequence = paths[path].upcomingSequence
    heartbeat.sentAt = now.nanoseconds
    heartbeat.flags.insert(.obituary)
  }

  private func address(_ heartbeat: inout Heartbeat, path: Int) {
    heartbeat.receiver = id
    heartbeat.receiverBootID = bootID ?? 0
    heartbeat.path = UInt8(path)
  }
}
