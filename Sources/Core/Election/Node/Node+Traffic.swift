// Counts this host's received frames while a peer is silent. Docs/Design/Election.md#a-master-that-receives-nothing

import Base
import Heartbeats
import Settings

extension Node {
  /// Asks for the counters when a peer falls silent, and then with each heartbeat until they change.
  mutating func watchTraffic(_ turn: inout Turn) {
    var isWanted: Bool = false
    for index in sessions.indices where !sessions[index].isOnDemand {
      if !isMissed(sessions[index], at: turn.now) {
        sessions[index].traffic.noteContact(at: turn.now, interval: settings.interval)
      } else if sessions[index].traffic.noteSilence(since: sessions[index].lastHeard, at: turn.now) {
        isWanted = true
      }
    }
    guard isWanted else { return }
    let interfaces: Set<String> = links.reach.interfaces.union(settingsIndex.interfaces)
    turn.outbox.effects.append(.countFrames(interfaces: interfaces, andAnywhere: settingsIndex.hasMasterHook))
  }

  /// Whether the next count of frames will be compared with the last, so that the host must go on counting.
  package func countsFrames(at now: Instant) -> Bool {
    sessions.contains { $0.traffic.awaitsFrames && isMissed($0, at: now) }
  }

  private func isMissed(_ session: PeerSession, at now: Instant) -> Bool {
    guard case .alive(let heard) = session.liveness else { return true }
    return now - heard > settings.interval * 3 / 2 && sendsAsOften(session)
  }

  mutating func noteFrames(_ count: UInt64?, anywhere: UInt64?, at now: Instant) {
    for index in sessions.indices { sessions[index].traffic.counted(count, anywhere: anywhere, at: now) }
  }

  /// Whether this node has taken a group over, or resumed it, where no client may have seen it.
  package func isUnreached(in group: String) -> Bool {
    guard let index = index(of: WireID(name: group)), let mastership = groups[index].state.mastership else {
      return false
    }
    return sessions.contains {
      $0.traffic.hasReceived == false && (mastership.isUnwitnessed || mastership.isResumed && !$0.isAlive)
    }
  }
}
