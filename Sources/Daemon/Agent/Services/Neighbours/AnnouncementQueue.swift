// Rate-limits gratuitous ARP and neighbour advertisements. Thousands at once would flood a switch, whose CPU sees each
// broadcast, so each time slot has a limit and the rest is queued. A takeover is urgent, so it sends one frame for each
// address at once.

import Base

/// The queue of rate-limited VIP announcements. Does no I/O.
struct AnnouncementQueue {
  /// Some addresses of a group that are to be announced.
  struct Round: Hashable {
    let group: WireID
    var addresses: [VirtualAddress]
  }

  /// How a newly added round of announcements is handled.
  enum Decision: Hashable {
    /// The whole round is sent immediately.
    case send
    /// One frame is sent immediately for each address, and the full announcement is queued.
    case sendFirstFrames
    /// The round is queued, or is covered by an earlier round of the group that is still queued.
    case wait
  }

  /// The length of a time slot, in which at most `slotSize` addresses are announced.
  static let slot: Duration = .milliseconds(10)
  static let slotSize = 32

  /// Each group's queued addresses, and the number of its position in the queue.
  private var waiting: [WireID: (addresses: ArraySlice<VirtualAddress>, place: Int)] = [:]
  /// Queue positions not reached yet. A position that its group has left is skipped.
  private var line: ArraySlice<(group: WireID, place: Int)> = []
  private var places = 0
  private var sent = 0

  /// Adds a round of announcements, and returns whether to send it now.
  ///
  /// - Parameter isFirst: Whether the neighbours' caches may still point to another host, as after a takeover.
  mutating func add(_ round: Round, isFirst: Bool) -> Decision {
    if waiting.isEmpty, sent + round.addresses.count <= Self.slotSize {
      sent += round.addresses.count
      return .send
    }
    // A takeover replaces the group's queued round, because the addresses announced so far must be announced again.
    if isFirst || waiting[round.group] == nil {
      places += 1
      waiting[round.group] = (round.addresses[...], places)
      line.append((round.group, places))
    }
    return isFirst ? .sendFirstFrames : .wait
  }

  /// Starts the next time slot and returns the rounds to send in it. Returns nil if the queue has become idle.
  mutating func nextSlot() -> [Round]? {
    guard sent > 0 || !waiting.isEmpty else { return nil }
    sent = 0
    var rounds: [Round] = []
    while sent < Self.slotSize, let next = line.first {
      guard let (addresses, place) = waiting[next.group], place == next.place else {
        line.removeFirst()
        continue
      }
      let part = addresses.prefix(Self.slotSize - sent)
      sent += part.count
      rounds.append(Round(group: next.group, addresses: Array(part)))
      waiting[next.group] = part.count == addresses.count ? nil : (addresses.dropFirst(part.count), place)
    }
    return rounds
  }

  /// Forgets addresses that are about to leave this host.
  mutating func remove(_ addresses: [VirtualAddress], of group: WireID) {
    guard let (all, place) = waiting[group] else { return }
    let gone = Set(addresses)
    let rest = all.filter { !gone.contains($0) }
    waiting[group] = rest.isEmpty ? nil : (rest[...], place)
  }
}
