// What a heartbeat to a peer carries of the session: addresses, numbers, and the echo of what was heard.

import Base

extension PeerSession {
  /// Marks the next heartbeat on a path: its sequence and the echo of what was last heard there.
  package mutating func stamp(_ heartbeat: inout Heartbeat, path: Int, at now: Instant) {
    address(&heartbeat, path: path)
    heartbeat.sequence = paths[path].nextSequence()
    heartbeat.sentAt = now.nanoseconds
    heartbeat.loss = UInt8(paths[path].lossInward * 255)
    if isAlive { heartbeat.flags.insert(.hearsReceiver) }
    if let heard = paths[path].lastHeard, paths[path].lastSentAt != 0 {
      heartbeat.echo = paths[path].lastSentAt
      heartbeat.echoAge = UInt32(clamping: (now - heard).nanoseconds / 1000)
    }
  }

  /// Marks the obituary on a path: as if it were the next heartbeat there, whose number stays free for an agent that
  /// goes on after all.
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
