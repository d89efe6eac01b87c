// One server of a service while the service runs: what its probe says, and what an operator wants of it.

import Base
import Health

package struct BalancedServer: Hashable, Sendable {
  package internal(set) var specification: ServerSpecification
  /// What its probe has found. Without a verdict it counts as fit: a host that has just begun must serve at once.
  package internal(set) var judgement: RiseFall
  /// Set while it is to get no new connections, because an operator said so.
  package internal(set) var drain: Drain?
  /// Since when its share grows; nil when it has all of it.
  package internal(set) var growsSince: Instant?
  /// How many connections it had when the kernel was last asked; nil when the kernel does not have it.
  package internal(set) var connections: Int?

  /// The state after `baton drain`: no new connections.
  package struct Drain: Hashable, Sendable {
    package let since: Instant
    /// When it ends by itself; nil for never.
    package var until: Instant?
    /// Whether the last connection has ended since.
    package internal(set) var isDone = false
  }

  init(_ specification: ServerSpecification) {
    self.specification = specification
    judgement = Self.judgement(specification.probe)
  }

  package var server: RealServer { specification.server }
  /// Whether its probe has nothing against it.
  package var isHealthy: Bool { judgement.state != .failing }
  /// Whether it may get new connections.
  package var isFit: Bool { isHealthy && drain == nil && server.weight > 0 }

  /// Takes on a changed configuration; the verdict stays as long as there is a probe.
  mutating func reconfigure(_ new: ServerSpecification) {
    if let probe = new.probe, specification.probe != nil {
      judgement.reconfigure(probe)
    } else if new.probe != specification.probe {
      judgement = Self.judgement(new.probe)
    }
    specification = new
  }

  private static func judgement(_ probe: ProbeSpecification?) -> RiseFall {
    probe.map { RiseFall($0) } ?? RiseFall(rise: 1, fall: 1)
  }
}

package enum BalanceEvent: Hashable, Sendable {
  /// A server gets connections again.
  case serverUp(RealServer)
  case serverDown(RealServer, ProbeOutcome)
  /// The remaining servers have too little weight together. The sorry server, if any, gets new connections.
  case quorumLost(weight: Int, of: Int, sorryServer: RealServer?)
  /// They have enough again.
  case quorumRegained(weight: Int, of: Int)
  /// A server gets no new connections, as an operator said; until when, if that ends by itself.
  case drainBegan(RealServer, for: Duration?)
  /// Its last connection has ended.
  case becameIdle(RealServer, after: Duration)
  /// It gets connections again.
  case resumed(RealServer)
}
