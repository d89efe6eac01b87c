// The values that a node is made of, apart from its sessions and groups.

import Base
import Heartbeats
import Settings

/// Whether a node is in maintenance, and until when. A nil `until` means indefinitely.
package struct Maintenance: Hashable, Codable, Sendable {
  package let isOn: Bool
  package let until: Instant?

  package init(isOn: Bool, until: Instant? = nil) { (self.isOn, self.until) = (isOn, isOn ? until : nil) }
}

/// The progress of the agent's shutdown.
enum Shutdown: Hashable, Codable, Sendable {
  case none
  /// The node is releasing its groups, until `deadline` at the latest. A hurried shutdown waits for no drain.
  case under(deadline: Instant, isHurried: Bool)
  /// The shutdown is complete.
  case done

  var isHurried: Bool { if case .under(_, true) = self { true } else { false } }
}

extension Node {
  /// Counts of heartbeats that were dropped, some by their header alone and so before authentication.
  package struct Rejections: Hashable, Codable, Sendable {
    /// From another cluster, to another node, or from an unknown sender.
    package var misaddressed = 0
    /// Heartbeats that were rejected as replays, such as those with a used sequence number.
    package var replayed = 0
    /// Heartbeats from a peer's agent that has not answered its admission challenge yet.
    package var unadmitted = 0
  }

  package mutating func forgetRejections() { rejected = Rejections() }

  /// The state that the agent's previous run saved.
  package struct Memory: Hashable, Sendable {
    /// The highest term known of each group.
    package var terms: [WireID: UInt64]
    /// Whether the node was put into maintenance.
    package var maintenance: Maintenance
    /// The longest heartbeat interval that any node was known to announce; nil if unknown.
    package var interval: Duration?
    /// The names of the voting nodes that the whole cluster last agreed on; nil if unknown.
    package var voters: Set<String>?
    /// Whether the previous agent was killed since the host booted, so that its clients' connections may still be open.
    package var wasKilled = false
    package var files = FileHistory()
    package var owners: [WireID: OwnerRecord] = [:]
    /// The saved history of each group's database role (primary or replica).
    package var roles: [WireID: RoleMemory] = [:]
    /// Each group's `handover-only` list in force.
    package var handoverOnly: [WireID: HandoverOnlyRecord] = [:]
    /// The names of each group's probes whose failure all nodes shared.
    package var sharedFailures: [WireID: [String]] = [:]

    package init(
      terms: [WireID: UInt64] = [:],
      maintenance: Maintenance = Maintenance(isOn: false),
      interval: Duration? = nil,
      voters: Set<String>? = nil
    ) {
      (self.terms, self.maintenance, self.interval, self.voters) = (terms, maintenance, interval, voters)
    }

    func of(_ group: WireID) -> GroupMemory {
      GroupMemory(
        owner: owners[group] ?? OwnerRecord(),
        role: roles[group],
        handoverOnly: handoverOnly[group],
        sharedFailures: sharedFailures[group] ?? [],
        wasKilled: wasKilled
      )
    }
  }
}

/// Collects the effects and changes of one call of `Node.handle`.
struct Turn {
  let now: Instant
  /// The lease at the start of the turn.
  let former: Lease
  var outbox = Outbox()
  /// The indices of the groups whose changes must be reported to the peers.
  var changed: [Int] = []
  /// Whether any group may have changed during this turn.
  var hasRecounted = false

  init(at now: Instant, under lease: Lease) { (self.now, former) = (now, lease) }
}

/// The node-wide rate limits for moving groups and for pinging VIPs.
struct Budgets: Hashable, Codable, Sendable {
  var moves = Pacer()
  var pings = PingBudget()
}
