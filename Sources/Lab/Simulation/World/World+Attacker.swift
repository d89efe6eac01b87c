// An attacker on the wire: has everything that was ever sent, and not the key.

import Base
import Election
import Settings
import Wire

extension World {
  /// Sends hostile datagrams to a host, over some milliseconds.
  func attack(_ attack: Command.Attack, on host: Int, count: Int) {
    if attack == .flood { return flood(host, count) }
    for _ in 0..<count {
      guard let datagram = hostile(attack, host) else { continue }
      schedule(.arrival(datagram), in: dice.span(.zero...(.milliseconds(20))))
    }
  }

  /// Sends more than the host can read, so that the socket's buffer is full until all of it is read or lost. What fits is a
  /// mixture of everything.
  private func flood(_ host: Int, _ count: Int) {
    let span = Self.readingTime * count
    hosts[host].floodEnds = max(hosts[host].floodEnds, now + span.nanoseconds)
    let kinds = Command.Attack.allCases.filter { $0 != .flood }
    for _ in 0..<min(count, Agent.inboxLimit) {
      guard let datagram = hostile(dice.pick(kinds, else: .noise), host) else { continue }
      schedule(.arrival(datagram), in: dice.span(.zero...span))
    }
  }

  /// How long an agent takes to read a datagram and find that it means nothing.
  private static let readingTime = Duration.microseconds(10)

  /// The receiver may have missed a change of the sender's interval, so the longest one counts.
  private func staleAge(ofHeartbeatsFrom host: Int) -> Duration {
    let announced: Duration = checks.wire.intervals[host].map(\.interval).reduce(intervals.upperBound, max)
    let rhythm: Duration = plan.hasWitness ? max(announced, Timing.demandInterval) : announced
    return max(.seconds(3), rhythm * 3)
  }

  /// Whether a lost datagram that is replayed is no longer stale, because its sender has lengthened its interval since.
  func hasBecomeFresh(_ datagram: Datagram) -> Bool {
    datagram.wasLost && datagram.sentAt >= now - staleAge(ofHeartbeatsFrom: datagram.route.from).nanoseconds
  }

  private func hostile(_ attack: Command.Attack, _ host: Int) -> Datagram? {
    switch attack {
    case .replay:
      // What has not got through yet may count when it does: that would be the network's delay, not a replay.
      let old: [Int64] = hosts.indices.map { now - staleAge(ofHeartbeatsFrom: $0).nanoseconds }
      // Where one of the hosts has been away, it is not old until they have heard each other again: their clocks say nothing before.
      let choices = network.recordings.filter { recording in
        let datagram = recording.datagram
        let heardAt = network.ledger(from: datagram.route.from, to: host).lastDelivered ?? .min
        return datagram.route.to == host
          && (recording.isDelivered
            || datagram.sentAt < old[datagram.route.from]
              && max(hosts[datagram.route.from].wokeAt, hosts[host].wokeAt) < min(datagram.sentAt, heardAt))
      }
      guard let choice = choices.randomElement(using: &dice) else { return nil }
      var replay: Datagram = disguised(choice.datagram, to: host)
      replay.wasLost = !choice.isDelivered
      return replay
    case .reflect:
      guard let choice = network.recordings.randomElement(using: &dice) else { return nil }
      let isOwn = choice.datagram.route.to == host
      return isOwn ? nil : disguised(choice.datagram, to: host)
    case .tamper:
      guard var datagram = network.recordings.randomElement(using: &dice)?.datagram, !datagram.bytes.isEmpty else {
        return nil
      }
      let index = dice.number(0...datagram.bytes.count - 1)
      switch dice.number(0...2) {
      case 0: datagram.bytes[index] ^= 1 << UInt8(dice.number(0...7))
      case 1: datagram.bytes = Array(datagram.bytes.prefix(index))
      default: datagram.bytes.append(UInt8(dice.number(0...255)))
      }
      return disguised(datagram, to: host)
    case .forge:
      guard let choice = network.recordings.randomElement(using: &dice)?.datagram,
        var heartbeat = try? codec.decode(choice.bytes),
        let ring = KeyRing([SharedKey(id: 1, using: &dice)])
      else { return nil }
      heartbeat.sequence += 1_000
      for group in heartbeat.groups.indices { heartbeat.groups[group].term += 1_000 }
      var datagram = choice
      datagram.bytes = HeartbeatCodec(keys: ring).encode(heartbeat)
      return disguised(datagram, to: host)
    case .flood: return nil
    case .noise:
      let bytes = (0..<dice.number(0...300)).map { _ in UInt8.random(in: .min ... .max, using: &dice) }
      let from = (host + 1) % hosts.count
      return disguised(
        Datagram(route: DirectedPath(from: from, to: host, path: 0), bytes: bytes, sentAt: now),
        to: host
      )
    }
  }

  private func disguised(_ datagram: Datagram, to host: Int) -> Datagram {
    var hostile = Datagram(
      route: DirectedPath(from: datagram.route.from, to: host, path: datagram.route.path),
      bytes: datagram.bytes,
      sentAt: datagram.sentAt
    )
    hostile.isHostile = true
    return hostile
  }
}
