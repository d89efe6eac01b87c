// The persistent connection, from the time that an attempt opens a new one until a new one has got in.
//
// A full service would not give its slot back, and an answer on it shows that the service lives.

import Health
import NIOCore

/// An earlier attempt's connection. Confined to one event loop.
final class Predecessor {
  let connection: any ProbeConnection
  private let timeout: TimeAmount
  /// When the question that is still open was asked.
  private var askedAt: NIODeadline?
  /// Whether a good answer has arrived in time during the current attempt.
  var hasAnswered: Bool = false

  init(_ connection: any ProbeConnection, timeout: TimeAmount) {
    self.connection = connection
    self.timeout = timeout
  }

  var isAsking: Bool { askedAt != nil }

  /// Whether the connection is of no further use, once an attempt has ended.
  var isSpent: Bool { !connection.takesFurtherQuestions || isOverdue }

  private var isOverdue: Bool { askedAt.map { NIODeadline.now() - $0 >= timeout } ?? false }

  /// Asks, unless a question is open or this attempt has its answer.
  func ask() {
    guard connection.takesFurtherQuestions, !isAsking, !hasAnswered else { return }
    askedAt = .now()
    connection.ask()
  }

  func noteAnswer(fault: ProbeOutcome?) {
    hasAnswered = fault == nil && !isOverdue
    askedAt = nil
  }
}

extension ProbeOutcome {
  /// Whether a service may end a new connection like this because it has no room for it.
  var mayBeForLackOfRoom: Bool {
    switch self {
    // A Unix socket with a full backlog is unreachable.
    case .timeout, .reset, .closed, .unreachable, .wrongStatus(429), .wrongStatus(503): true
    default: isTooManyConnections
    }
  }
}
