// A client's observations, and the outage that follows from them.

import Base

protocol DrillClient {
  /// Starts asking, and opens one idle connection to each TCP port. Forgets what was measured before.
  func start(_ targets: [ClientTarget])
  var readings: [Reading] { get }
  /// Replaces the idle connections with new ones, and goes on asking.
  func openConnections()
  /// Finds out what has become of the idle connections, and closes them.
  func closeConnections() -> DrillReport.Connections
  func stop()
  /// Connects once to each TCP port, and returns the first bytes of the servers that speak first.
  func greetings(of targets: [ClientTarget]) -> [ClientTarget: [UInt8]]
}

/// The attempts at one target.
struct Reading: Sendable {
  enum Outcome: Hashable, Sendable {
    case pending, answered, silent, refused
    case status(Int)
  }

  struct Attempt: Sendable {
    let sent: Instant
    var outcome: Outcome = .pending
  }

  let target: ClientTarget
  /// In the order in which they were sent.
  var attempts: [Attempt] = []

  /// The outcome of the latest attempt that has one.
  var latest: Outcome { attempts.last { $0.outcome != .pending }?.outcome ?? .silent }
  var isAnswering: Bool { latest == .answered }

  /// A target that is rate-limited would show outages where there are none.
  var isReliable: Bool {
    let failures: Int = attempts.dropLast(attempts.count / 2).count { $0.outcome != .answered }
    return isAnswering && failures * 10 <= attempts.count
  }

  var outage: Duration { gaps.max() ?? .zero }

  /// The length of each run of failed attempts. A slow pace adds at most 10 ms, so that it cannot break a budget.
  var gaps: [Duration] {
    var gaps: [Instant: Duration] = [:]
    var began: Instant?
    // A step that fails ends before its losses time out, so an attempt that was overtaken counts as lost. Only HTTP
    // responses overtake each other.
    let overtaken: Int = if case .http = target.kind { 0 } else { attempts.lastIndex { $0.outcome == .answered } ?? 0 }
    for (index, attempt) in attempts.enumerated() where attempt.outcome != .pending || index < overtaken {
      began = attempt.outcome == .answered ? nil : began ?? attempt.sent
      if let began { gaps[began] = attempt.sent - began + min(target.period, .milliseconds(10)) }
    }
    return Array(gaps.values)
  }
}
