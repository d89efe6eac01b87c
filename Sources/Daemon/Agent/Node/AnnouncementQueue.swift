// Announcements for thousands of addresses would flood a switch, whose processor sees each broadcast. So there are only
// so many in a slot of time, and the rest waits for its turn. But a takeover is urgent: there, one frame for each
// address goes out at once.

import Base

/// The announcements that wait. Pure.
struct AnnouncementQueue {
  /// Some addresses of a group that are to be announced.
  struct Round: Hashable {
    let group: WireID
    var addresses: [VirtualAddress]
  }

  /// What becomes of a round now.
  enum Decision: Hashable {
    /// It is sent whole.
    case send
    /// One frame is sent for each address. The rest waits.
    case sendFirstFrames
    /// It waits, or its predecessor does, which will do.
    case wait
  }

  /// The length of a slot, and the most addresses in one.
  static let slot: Duration = .milliseconds(10)
  static let slotSize = 32

  /// What waits, by group, and the number of its place in line.
  private var waiting: [WireID: (addresses: ArraySlice<VirtualAddress>, place: Int)] = [:]
  /// Queue positions not reached yet. A position that its group has left is skipped.
  private var line: ArraySlice<(group: WireID, place: Int)> = []
  private var places = 0
  private var sent = 0

  /// Takes a round.
  ///
  /// - Parameter isFirst: Whether the neighbours may know another host.
  mutating func add(_ round: Round, isFirst: Bool) -> Decision {
    if waiting.isEmpty, sent + round.addresses.count <= Self.slotSize {
      sent += round.addresses.count
      return .send
    }
    // Those of a takeover that were announced before are outdated, too.
    if isFirst || waiting[round.group] == nil {
      places += 1
      waiting[round.group] = (round.addresses[...], places)
      line.append((round.group, places))
    }
    return isFirst ? .sendFirstFrames : .wait
  }

  /// Begins the next slot; what is to be sent in it. Nil when nothing was sent in the last one: none is needed then.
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
