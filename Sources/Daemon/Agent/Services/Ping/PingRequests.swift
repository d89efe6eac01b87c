// Keeps the ARP requests of pings within the `ARPBudget`. A request that is left out must not look like a dead master,
// so the last reply stands in for it. That proves nothing false, since only an echo shows that a VIP is served.

import Base
import LinuxNetwork

/// The recent ARP requests of pings, and their replies. Does no I/O.
struct PingRequests {
  enum Decision: Equatable {
    case send
    /// The request is left out, and these replies count instead.
    case reuse([PingFrame.Station])
  }

  private struct Target: Hashable {
    let address: IPAddress
    let interface: Int32
  }

  private struct Record {
    var sentAt: Instant
    var unanswered: Int = 0
    var replies: [PingFrame.Station] = []
  }

  private var records: [Target: Record] = [:]
  /// The requests to any target since the last reply, and when the last one was sent.
  private var streak: (count: Int, sentAt: Instant)?

  /// After so many unanswered requests, a reply is void, and the following requests are spaced.
  static let burst: Int = 5
  /// So many requests in a row leave even without room, since a lost one could otherwise end in a split brain.
  private static let leastTries: Int = 3
  /// This saves some of the budget for a port that begins to forward late.
  private static let spacing: Duration = .milliseconds(100)
  /// A target that has answered leaves the budget to the others for this long.
  private static let freshness: Duration = .milliseconds(250)
  /// Each target is asked this often, even without room.
  private static let longestPause: Duration = .seconds(1)
  private static let mostReplies: Int = 4

  mutating func ask(for address: IPAddress, on interface: Int32, hasRoom: Bool, at now: Instant) -> Decision {
    records = records.filter { now - $0.value.sentAt < Self.longestPause * 2 }
    if records.isEmpty { streak = nil }
    let target = Target(address: address, interface: interface)
    if let record = records[target], now - record.sentAt < Self.longestPause {
      let isFresh: Bool = record.unanswered == 0 && now - record.sentAt < Self.freshness
      let isEarly: Bool = streak.map { $0.count >= Self.burst && now - $0.sentAt < Self.spacing } ?? false
      let isUrgent: Bool = record.unanswered > 0 && max(record.unanswered, streak?.count ?? 0) < Self.leastTries
      if isFresh || isEarly || !hasRoom && !isUrgent {
        return .reuse(record.unanswered < Self.burst ? record.replies : [])
      }
    }
    var record: Record = records[target] ?? Record(sentAt: now)
    record.sentAt = now
    record.unanswered += 1
    records[target] = record
    streak = ((streak?.count ?? 0) + 1, now)
    return .send
  }

  mutating func note(_ reply: PingFrame.Station, on interface: Int32) {
    let target = Target(address: reply.address, interface: interface)
    guard var record = records[target] else { return }
    if record.unanswered > 0 { record.replies = [] }
    record.unanswered = 0
    record.replies = Array((record.replies + [reply]).uniqued().prefix(Self.mostReplies))
    records[target] = record
    streak = nil
  }
}
