// The values that a node is made of, apart from its sessions and groups.

import Base
import Heartbeats
import Settings

/// Whether a node is in maintenance, and until when; without an end when that is nil.
package struct Maintenance: Hashable, Codable, Sendable {
  package let isOn: Bool
  package let until: Instant?

  package init(isOn: Bool, until: Instant? = nil) { (self.isOn, self.until) = (isOn, isOn ? until : nil) }
}

/// Whether the agent is to end.
enum Shutdown: Hashable, Codable, Sendable {
  case none
  /// It lets go of what it holds, until this time at the latest. In a hurry it waits for no drain.
  case under(deadline: Instant, isHurried: Bool)
  /// It has let go.
  case done

  var isHurried: Bool { if case .under(_, true) = self { true } else { false } }
}

extension Node {
  /// Counts of authentic heartbeats that changed nothing.
  package struct Rejections: Hashable, Codable, Sendable {
    /// From another cluster, to another node, or from an unknown sender.
    package var misaddressed = 0
    /// Sequence numbers that were not new.
    package var replayed = 0
    /// From an incarnation that has not answered a challenge.
    package var unadmitted = 0
  }

  package mutating func forgetRejections() { rejected = Rejections() }

  /// What an earlier incarnation of this node left to be known.
  package struct Memory: Hashable, Sendable {
    /// The highest term known of each group.
    package var terms: [WireID: UInt64]
    /// Whether the node was put into maintenance.
    package var maintenance: Maintenance
    /// The longest interval by which a node of the cluster was known to live; nil when that is not known.
    package var interval: Duration?
    /// The names of the nodes on which all had last agreed; nil when that is not known.
    package var voters: Set<String>?
    /// Whether it was killed on this running kernel, so that the connections that it served may still be open.
    package var wasKilled = false
    /// The last term in which this node was master of each group.
    package var masterTerms: [WireID: UInt64] = [:]
    /// The manual handovers by which it had groups.
    package var handovers: [WireID: LastingHandover] = [:]
    /// The groups that it had when it ended.
    package var incumbencies: [WireID: Incumbency] = [:]
    /// The past of each group's database.
    package var roles: [WireID: RoleMemory] = [:]
    /// Each group's `handover-only` list in force.
    package var handoverOnly: [WireID: HandoverOnlyRecord] = [:]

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
        masterTerm: masterTerms[group] ?? 0,
        handover: handovers[group],
        incumbency: incumbencies[group],
        role: roles[group],
        handoverOnly: handoverOnly[group],
        wasKilled: wasKilled
      )
    }
  }
}

/// What one input leads to.
struct Turn {
  let now: Instant
  /// The lease as it stood before.
  let former: Lease
  var outbox = Outbox()
  /// The groups that the peers must hear of, by position.
  var changed: [Int] = []
  /// Whether any group may have changed at all.
  var hasRecounted = false

  init(at now: Instant, under lease: Lease) { (self.now, former) = (now, lease) }
}

/// How fast the groups of a node may move and ping, all together.
struct Budgets: Hashable, Codable, Sendable {
  var moves = Pacer()
  var pings = PingBudget()
}
