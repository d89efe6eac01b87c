// Keeps one peer's copy of the list up to date. The next difference is worked out only when the last one has been
// acknowledged, so a slow peer costs a bounded amount of memory, and skips the states that it was too slow for.

import Base

struct ListSender {
  /// What the peer has once it has applied all of `updates`.
  private var told: ConnectionList = [:]
  /// Whether the list may differ from that.
  var isOutdated: Bool = true
  /// The updates that follow `acknowledged`.
  private var updates: ArraySlice<[ListChange]> = []
  private var acknowledged: UInt64 = 0
  /// How many of `updates` are under way.
  private var sent: Int = 0
  private var timeout: Duration = Self.shortestTimeout
  /// When they are sent again.
  private(set) var retryAt: Instant?
  /// Grows with each timeout, so that the next path is tried.
  private(set) var path: Int = 0

  /// The most updates under way. They arrive on the heartbeat socket, where they must not crowd out a heartbeat.
  static let window: Int = 32
  private static let shortestTimeout: Duration = .milliseconds(40)
  private static let longestTimeout: Duration = .seconds(1)

  /// Whether the peer has the list.
  var isSettled: Bool { updates.isEmpty && !isOutdated }
  /// Whether an acknowledgement is overdue.
  var isStalled: Bool { timeout > Self.shortestTimeout }

  /// What is to be sent now.
  mutating func messages(for list: ConnectionList, at now: Instant) -> [ListMessage] {
    if updates.isEmpty, isOutdated {
      (updates, told, isOutdated) = (Self.updates(from: told, to: list)[...], list, false)
    }
    if let retryAt, retryAt <= now {
      (sent, path, timeout, self.retryAt) = (0, path + 1, min(timeout * 2, Self.longestTimeout), nil)
    }
    let due: Range<Int> = sent..<min(updates.count, Self.window)
    sent = due.upperBound
    if sent > 0, retryAt == nil { retryAt = now + timeout }
    return due.map { .update(sequence: acknowledged + UInt64($0) + 1, updates[updates.startIndex + $0]) }
  }

  mutating func acknowledge(_ sequence: UInt64) {
    guard sequence > acknowledged, sequence - acknowledged <= UInt64(sent) else { return }
    let count = Int(sequence - acknowledged)
    updates = count == updates.count ? [] : updates.dropFirst(count)
    (acknowledged, sent, timeout, retryAt) = (sequence, sent - count, Self.shortestTimeout, nil)
  }

  /// Removals come first, so that the copy never exceeds the limit.
  private static func updates(from old: ConnectionList, to new: ConnectionList) -> [[ListChange]] {
    var updates: [[ListChange]] = []
    var room: Int = 0
    for (list, other, isAddition) in [(old, new, false), (new, old, true)] {
      for (address, flows) in list where flows != other[address] {
        let known: Set<Flow> = other[address] ?? []
        var rest = ArraySlice<Flow>(flows.lazy.filter { !known.contains($0) })
        let size: (header: Int, flow: Int) = ListChange.sizes(address.family)
        while !rest.isEmpty {
          if room < size.header + size.flow {
            updates.append([])
            room = ListMessage.room
          }
          let part: [Flow] = Array(rest.prefix((room - size.header) / size.flow))
          updates[updates.count - 1].append(ListChange(address, isAddition: isAddition, part))
          room -= size.header + part.count * size.flow
          rest = rest.dropFirst(part.count)
        }
      }
    }
    return updates
  }
}
