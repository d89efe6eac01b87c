// The runtime state of one real server: its health, its drain and its slow start.

import Base
import Health

package struct BalancedServer: Hashable, Sendable {
  package internal(set) var specification: ServerSpecification
  /// The probe's verdict. A server counts as healthy until the first verdict, so that a new director can serve at once.
  package internal(set) var judgement: RiseFall
  /// Since when its probe could not be run.
  var unprobedSince: Instant?
  /// Since when it has been unhealthy.
  var failingSince: Instant?
  /// Whether it has gone on failing for so long that its clients should no longer wait for it.
  var isGivenUp: Bool = false
  /// Set while `baton drain` keeps new connections away from the server.
  package internal(set) var drain: Drain?
  /// The revision of the latest command that began or ended a drain, on any node; 0 if there was none.
  package internal(set) var drainRevision: UInt64 = 0
  /// When the server's slow start began; nil once it has its full weight.
  package internal(set) var growsSince: Instant?
  /// How many connections it had when the kernel was last asked; nil when the kernel does not have it.
  package internal(set) var connections: Int?

  /// The state after `baton drain`: no new connections.
  package struct Drain: Hashable, Sendable {
    package let since: Instant
    /// When it ends by itself; nil for never.
    package var until: Instant?
    /// Whether the server's last connection has closed since the drain began.
    package internal(set) var isDone = false
  }

  init(_ specification: ServerSpecification) {
    self.specification = specification
    judgement = Self.judgement(specification.probe)
  }

  package var server: RealServer { specification.server }
  /// Whether the server's probe passes, or has no verdict yet.
  package var isHealthy: Bool { judgement.state != .failing }
  /// Whether it may get new connections.
  package var isFit: Bool { isHealthy && drain == nil && server.weight > 0 }

  /// Call it after each probe result. Only a further failure gives a server up, so one that is recovering keeps its clients.
  mutating func reviewFailure(after outcome: ProbeOutcome, at now: Instant) {
    guard !isHealthy else { return (failingSince, isGivenUp) = (nil, false) }
    let since: Instant = failingSince ?? now
    failingSince = since
    if outcome.isEvidence, !outcome.isSuccess, now - since >= Self.grace { isGivenUp = true }
  }

  /// TCP's retransmissions carry a connection through a failure of this length.
  private static let grace: Duration = .seconds(5)

  /// Applies a changed configuration. The verdict is kept unless the probe was added or removed.
  mutating func reconfigure(_ new: ServerSpecification) {
    if let probe = new.probe, specification.probe != nil {
      judgement.reconfigure(probe)
    } else if new.probe != specification.probe {
      judgement = Self.judgement(new.probe)
      (failingSince, isGivenUp) = (nil, false)
    }
    specification = new
  }

  private static func judgement(_ probe: ProbeSpecification?) -> RiseFall {
    probe.map { RiseFall($0) } ?? RiseFall(rise: 1, fall: 1)
  }
}

package enum BalanceEvent: Hashable, Sendable {
  /// A server has become healthy again.
  case serverUp(RealServer)
  case serverDown(RealServer, ProbeOutcome)
  /// The remaining servers have too little weight together. The sorry server, if any, gets new connections.
  case quorumLost(weight: Int, of: Int, sorryServer: RealServer?)
  /// The healthy servers have enough weight for the quorum again.
  case quorumRegained(weight: Int, of: Int)
  /// An operator has drained a server, for this long or, if nil, indefinitely.
  case drainBegan(RealServer, for: Duration?)
  /// The last connection of a drained server has closed.
  case becameIdle(RealServer, after: Duration)
  /// A drain has ended, so the server gets new connections again.
  case resumed(RealServer)
}
